// Reads the scenarios in the links and saved sessions of earlier releases.

/** Returns a scenario with the current names of its commands: `bug` was called `flaw`. */
export function migrateScenario(text: string): string {
  return text.replace(/^([ \t]*)flaw\b/gm, "$1bug");
}
