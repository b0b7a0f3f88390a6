// Another run beside the one that is shown: the same with a message that comes late or never, or a short run
// in which the same rule is broken.

import { Emitter } from "../../ui/emitter";
import type { MessageSent, Story, StoryEvent } from "../../pictures/story";
import { whichMessage } from "../../pictures/words";
import type { Builds } from "../compile/builds";
import type { Change, Outcome, Program, Variant } from "./program";
import type { TestRuns } from "./test-runs";

/** How much later a message comes, in nanoseconds: after the next election has begun. */
const later = 400e6;

export class Beside {
  /** What people read above the run: the question, or what is being done. */
  words = "";
  outcome: Outcome | undefined;
  variant: Variant | undefined;
  /** The first event that the shown run does not have. Without it, the runs are the same, or of two tests. */
  first: StoryEvent | undefined;
  readonly changed = new Emitter();
  #stop = new AbortController();

  /** retell finds out what happened in the shown run, if that is not known yet. */
  constructor(
    readonly runs: TestRuns,
    readonly builds: Builds,
    readonly retell: () => Promise<void>,
  ) {}

  /** Runs the test again with one message that comes later, or never. of is the run in which somebody has chosen
   * it. */
  async ask(message: MessageSent, never: boolean, of: Outcome): Promise<void> {
    const { test, seed } = of,
      changes = of === this.outcome ? this.variant!.changes : [];
    const call = Math.floor(message.message / 2),
      reply = message.message % 2 === 1;
    const change = { call, ...(reply && { reply }), ...(never ? { lost: true } : { late: later }) };
    await this.show({ test, seed, changes: [...changes, change] });
  }

  /** Runs a variant, and compares it with the shown run. */
  async show(variant: Variant): Promise<void> {
    if (this.runs.shown?.verdict === "passed") await this.retell();
    await this.#begin("The test runs again…", async (program, signal) => {
      const outcome = await program.run(variant.test, variant.seed, signal, variant.changes),
        { shown } = this.runs;
      this.#found(variant, outcome);
      if (shown?.test !== variant.test || !shown.story || !outcome.story) return;
      this.first = difference(shown.story, outcome.story);
    });
  }

  /** Looks for the shortest story in which the Raft breaks the same rule. Resolves to false if there is none. */
  async shorten(): Promise<boolean> {
    const rule = this.runs.shown?.finding?.rule;
    if (!rule || this.runs.service) return false;
    await this.#begin("Looking for a short run that breaks the same rule…", async (program, signal) => {
      const found = await program.shorten(rule, signal, (runs) => {
        this.words = `Looking for a short run that breaks the same rule: ${runs} tried…`;
        this.changed.emit();
      });
      for (const variant of found) {
        const outcome = await program.run(variant.test, variant.seed, signal, variant.changes);
        if (outcome.finding?.rule === rule) return this.#found(variant, outcome);
      }
    });
    return this.outcome !== undefined;
  }

  /** Ends the search, and shows nothing. */
  clear(): void {
    this.#stop.abort();
    Object.assign(this, { words: "", outcome: undefined, variant: undefined, first: undefined });
    this.changed.emit();
  }

  async #begin(words: string, find: (program: Program, signal: AbortSignal) => Promise<void>): Promise<void> {
    this.clear();
    const { signal } = (this.#stop = new AbortController());
    this.words = words;
    this.changed.emit();
    const program = await this.builds.program();
    if (program && !signal.aborted) await find(program, signal).catch(() => {}); // it was stopped
    if (signal.aborted) return;
    if (!this.outcome) this.words = "";
    this.changed.emit();
  }

  #found(variant: Variant, outcome: Outcome): void {
    Object.assign(this, { variant, outcome, words: told(variant.changes, outcome.story) });
  }
}

/** Returns the first event of a run that an earlier run of the same test and seed does not have. A story has only
 * the end of a long run. */
export function difference(before: Story, now: Story): StoryEvent | undefined {
  const from = Math.max(before.events[0]?.at ?? 0, now.events[0]?.at ?? 0);
  const known = before.events.filter(({ at }) => at > from).map((event) => JSON.stringify(event));
  return now.events.filter(({ at }) => at > from).find((event, i) => JSON.stringify(event) !== known[i]);
}

/** Says what happens to the messages of a run. */
export function told(changes: readonly Change[], story: Story | undefined): string {
  const sentences = changes.map(({ call, reply, late, lost }) => {
    const number = 2 * call + (reply ? 1 : 0);
    const sent = story?.events.find((event) => event.kind === "sent" && event.message === number);
    const [what, to] = sent?.kind === "sent" ? whichMessage(story!, sent) : ["A message", "its server"];
    return lost ? `${what} never reaches ${to}.` : `${what} reaches ${to} ${(late ?? 0) / 1e9} s late.`;
  });
  return sentences.length > 0 ? sentences.join(" ") : "No message has to be late.";
}

/** Returns a variant as a field of a link, and back. Late messages have their time in milliseconds. */
export function writeVariant({ test, seed, changes }: Variant): string {
  const parts = changes.map(
    ({ call, reply, late, lost }) => `${call}${reply ? "r" : "q"}${lost ? "never" : (late ?? 0) / 1e6}`,
  );
  return [test, seed, ...parts].join(".");
}

export function readVariant(text: string): Variant | undefined {
  const [test = "", seed = "", ...rest] = text.split(".");
  const changes = rest.map((part): Change | undefined => {
    const [, call, way, late] = /^(\d{1,9})([qr])(\d{1,6}|never)$/.exec(part) ?? [];
    if (!call) return undefined;
    const what = late === "never" ? { lost: true } : { late: Number(late) * 1e6 };
    return { call: Number(call), reply: way === "r", ...what };
  });
  if (!/^\w{1,60}$/.test(test) || !/^[1-9]\d{0,14}$/.test(seed)) return undefined;
  if (changes.length > 20 || changes.includes(undefined)) return undefined;
  return { test, seed: Number(seed), changes: changes as Change[] };
}
