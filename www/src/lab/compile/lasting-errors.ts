// Tells a compile error that the student cannot fix from one that a half-typed line causes. An error lasts if it stays
// for half a minute while its lines do not change, or if the student tries to run the code.

import { Emitter } from "../../ui/emitter";
import type { Files } from "../editor/files";
import type { Problem } from "../../coursework/source";
import type { Builds } from "./builds";

/** An error lasts after this many milliseconds. */
const lastsAfter = 30_000;

interface Watched {
  file: string;
  lines: string;
  lasts: boolean;
  timer: ReturnType<typeof setTimeout>;
}

export class LastingErrors {
  /** The first of the present errors that lasts. */
  first: Problem | undefined;
  readonly changed = new Emitter();
  /** An error stays here while it is not reported, because a syntax error elsewhere hides it. */
  #watched = new Map<string, Watched>();

  constructor(
    readonly files: Files,
    readonly builds: Pick<Builds, "problems" | "changed">,
  ) {
    builds.changed.on(() => this.#update());
  }

  /** Declares that the present errors last. */
  confirm(): void {
    for (const problem of this.builds.problems) this.#watch(problem).lasts = true;
    this.#update();
  }

  #update(): void {
    const { problems } = this.builds;
    for (const [key, { file, lines, timer }] of this.#watched) {
      if (problems.length > 0 && this.#textOf(file).includes(lines)) continue;
      clearTimeout(timer);
      this.#watched.delete(key);
    }
    const before = this.first;
    for (const problem of problems) {
      // An attempt to fix the error that changes nothing in its message does not end it.
      const isSame = problem.file === before?.file && problem.message === before.message;
      this.#watch(problem).lasts ||= isSame;
    }
    this.first = problems.find((problem) => this.#watch(problem).lasts);
    if (this.first !== before) this.changed.emit();
  }

  #watch({ file, line, message }: Problem): Watched {
    const lines = linesAt(this.#textOf(file), line);
    const key = JSON.stringify([file, message, lines]);
    const watched = this.#watched.get(key) ?? {
      file,
      lines,
      lasts: false,
      timer: setTimeout(() => {
        watched.lasts = true;
        this.#update();
      }, lastsAfter),
    };
    this.#watched.set(key, watched);
    return watched;
  }

  #textOf(file: string): string {
    return `${this.files.read(file) ?? ""}\n`;
  }
}

/** Returns a line and the code before it, because Go often notices a syntax error only in the next line. */
function linesAt(text: string, line: number): string {
  const lines = text.split(/(?<=\n)/).slice(0, line);
  let start = lines.length - 2;
  while (start > 0 && lines[start]!.trim() === "") start--;
  return lines.slice(Math.max(0, start)).join("");
}
