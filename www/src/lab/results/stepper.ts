// The student's position among the executed lines of a recording. The editor, the panes around it and the trace all
// follow this position.

import { Emitter } from "../../ui/emitter";
import type { Code, Line, Recording, Remark, Site, Value } from "../../pictures/recording-json";

export interface Position {
  /** The execution, unless the recording has only its place. */
  line?: Line | undefined;
  code: Code;
  /** The value whose origin this is, if the student came here by selecting it. */
  asked?: { name: string; value: Value } | undefined;
}

/** A place to start reading a recording, and its execution there. */
export type Start = Pick<Remark, "code" | "line">;

/** Returns the start that the recording itself names. */
export function recordedStart({ code, start = 0 }: Recording): Start {
  return code ? { code, line: start } : {};
}

export class Stepper {
  recording: Recording | undefined;
  /** The line to look at first. It has no `code` if there is none. */
  start: Start = {};
  /** The remarks that explain the failure. */
  chain: readonly Remark[] = [];
  position: Position | undefined;
  /** The executions of the line whose number the student has clicked, and how often it ran in all. */
  times: { number: number; lines: Line[]; count: number } | undefined;
  /** Says why the last request could not be answered. */
  note = "";
  /** Emitted for every change, and `moved` in addition for a new position. */
  readonly changed = new Emitter();
  readonly moved = new Emitter<Position>();
  #lines: readonly Line[] = [];
  #byID = new Map<number, Line>();
  #history: Position[] = [];

  /** `startOf` chooses the line to look at first. */
  constructor(readonly startOf: (recording: Recording) => Start = recordedStart) {}

  /** Starts over with another recording, or with none. */
  load(recording?: Recording): void {
    if (recording === this.recording) return;
    const { chain, lines } = recording ?? {};
    [this.recording, this.chain, this.#lines, this.#history] = [recording, chain ?? [], lines ?? [], []];
    this.start = recording ? this.startOf(recording) : {};
    this.#byID = new Map(this.#lines.map((line) => [line.id, line]));
    this.#set(undefined);
  }

  line(id: number | undefined): Line | undefined {
    return this.#byID.get(id ?? 0);
  }

  site({ site }: Line): Site {
    return this.recording!.sites![site]!;
  }

  linesOf(step: number): Line[] {
    return this.#lines.filter((line) => line.step === step);
  }

  /** Returns the lines that ran in the same call and step as a line. */
  callOf(line: Line): Line[] {
    return this.linesOf(line.step).filter((other) => this.#inSameCall(other, line));
  }

  /** Goes to an execution, or to `code` if the recording does not have that execution. */
  go(id: number | undefined, code?: Code, asked?: Position["asked"]): void {
    const line = this.line(id);
    code ??= line && this.site(line);
    if (!code) return this.tell("That line is not in the recording, which keeps the lines nearest to the failure.");
    if (this.position && (!line || line !== this.position.line)) this.#history.push(this.position);
    this.#set({ line, code, asked });
  }

  /** Goes to a line's execution in the chain, or else to its last one. Reports whether the recording has any. */
  goToLine(inFile: (file: string) => boolean, number: number): boolean {
    const times = this.#lines.filter((line) => this.site(line).line === number && inFile(this.site(line).file));
    const line = times.find(({ id }) => this.chain.some((remark) => remark.line === id)) ?? times.at(-1);
    if (line) this.go(line.id);
    return line !== undefined;
  }

  /** Goes to the line that produced a value. */
  why(value: Value): void {
    const from = this.line(value.from);
    const code = from && { ...this.site(from), line: value.fromLine ?? this.site(from).line };
    this.go(value.from, code, { name: this.recording!.operands![value.operand]!.text, value });
  }

  get canGoBack(): boolean {
    return this.#history.length > 0;
  }

  back(): void {
    if (this.canGoBack) this.#set(this.#history.pop());
  }

  /** Goes to the next line of the same call or, after its last, of the caller. With `into`, it enters a call. */
  next(into = false): void {
    const now = this.position?.line;
    if (!now) return;
    const later = this.#lines.filter(({ id }) => id > now.id);
    let next = into ? later.find(({ caller }) => caller === now.id) : undefined;
    for (let call: Line | undefined = now; call && !next; call = this.line(call.caller)) {
      const outer = call;
      next = later.find((line) => this.#inSameCall(line, outer) || (into && line.caller === outer.id));
    }
    if (!next && later.some(({ caller }) => caller === now.id))
      this.tell("No recorded line follows this call. Press Into to enter it.");
    else this.#stepTo(next);
  }

  /** Goes to the previous line of the same call or, before its first, to the caller. */
  previous(): void {
    const now = this.position?.line;
    if (!now) return;
    const earlier = this.#lines.filter((line) => line.id < now.id && this.#inSameCall(line, now));
    this.#stepTo(earlier.at(-1) ?? this.line(now.caller));
  }

  /** Lists the executions of the statements in a line of a file. */
  listTimes(inFile: (file: string) => boolean, number: number): void {
    const sites = (this.recording?.sites ?? []).filter((s) => s.line <= number && number <= s.end && inFile(s.file));
    const site = sites.sort((a, b) => b.count - a.count)[0];
    this.times = { number, lines: this.#lines.filter((line) => this.site(line) === site), count: site?.count ?? 0 };
    this.changed.emit();
  }

  /** Shows a note. With `leaves`, there is no current line any more. */
  tell(note: string, leaves = false): void {
    if (leaves && this.position) this.#history.push(this.position);
    if (leaves) this.position = undefined;
    this.note = note;
    this.changed.emit();
  }

  #inSameCall(a: Line, b: Line): boolean {
    return a.caller === b.caller && this.site(a).func === this.site(b).func && (!!a.caller || a.step === b.step);
  }

  #stepTo(line: Line | undefined): void {
    if (line) this.#set({ line, code: this.site(line) });
    else this.tell("The recording has no further line of this goroutine.");
  }

  #set(position: Position | undefined): void {
    [this.position, this.note] = [position, ""];
    if (!this.times?.lines.includes(position?.line as Line)) this.times = undefined;
    if (position) this.moved.emit(position);
    this.changed.emit();
  }
}
