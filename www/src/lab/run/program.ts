// Runs the student's program in Workers, with time limits. A run is one test, or one server of a room.

import type { Code } from "../../pictures/recording-json";
import type { Timeline } from "../../pictures/timeline";
import { isOpen, openStep } from "../../membership/disclosure";
import type {
  Answers,
  Blame,
  Change,
  CrashReport,
  Declaration,
  Failure,
  Field,
  Finding,
  Race,
  RunRequest,
  Seat,
  ShortRun,
  TestResult,
} from "../../coursework/protocol";
import { hasProblem, type Outcome, type ProgramOutput } from "../../coursework/outcome";
import type { Sandbox } from "./sandbox";

/** The work for one Worker. If `base` is set, `module` is linked against `base`. */
export interface Job {
  module: WebAssembly.Module;
  base?: WebAssembly.Module;
  order: RunRequest;
}

/** A reproducible run: a test, a seed, and changes to individual messages. */
export interface Variant {
  test: string;
  seed: number;
  changes: readonly Change[];
}

/** A message from a Worker to the page. */
export type WorkerMessage =
  | { kind: "alive" }
  | { kind: "told"; what: string; json: string }
  | { kind: "output"; output: ProgramOutput; errors: ProgramOutput }
  | { kind: "exit"; code: number; output: ProgramOutput; errors: ProgramOutput; long?: ProgramOutput }
  | { kind: "broken"; why: string };

/** What a run with the race detector has found. */
export interface RaceRun {
  races: Race[];
  /** Completes "not checked, because", if the run did not pass. */
  unchecked?: string;
}

/** The student's code in a gap, and the number of its cases. */
export interface GapCode {
  number: number;
  text: string;
  cases: number;
}

/** The answers to a gap's cases or, if the cases have ended the program, the crash. */
export interface GapAnswers extends Answers {
  crash?: Crash;
}

export interface Crash {
  message: string;
  /** The calls of the goroutine that has crashed, without the line that has started it. An exit has none. */
  calls: { file: string; line: number }[];
}

/** Matches the browsers' errors for a stack overflow, which they notice before Go does. */
const stackOverflow = /Maximum call stack size exceeded|too much recursion/;

/** Says why a program has ended early. The first stack trace that Go prints is that of the goroutine that crashed. */
function crashOf(end: Exit): Crash {
  const errors = end.errors.text,
    message = /^(panic|fatal error): .*/m.exec(errors)?.[0];
  if (end.loops) return { message: "a loop never ends", calls: [] };
  if (stackOverflow.test(errors)) return { message: "a function keeps calling itself", calls: [] };
  if (message === undefined) {
    // The time that log.Fatal prints is a virtual one.
    const last = firstLine(errors.trim().split("\n").at(-1)!).replace(/^[\d/]+ [\d:.]+ /, "");
    return { message: last ? `it exits after printing “${last}”` : `it exits with status ${end.code}`, calls: [] };
  }
  const trace = /^goroutine \d+.*\n((?!created by ).+\n)*/m.exec(errors)?.[0] ?? "";
  const calls = [...trace.matchAll(/([^/\s]+\.go):(\d+)/g)].map(([, file, line]) => ({
    file: file!,
    line: Number(line),
  }));
  return { message, calls };
}

/** A run is stopped after this many milliseconds without a heartbeat, which indicates a busy loop. */
export const silenceLimit = 10_000;
/** Like silenceLimit, but for a room's server, which competes with other tabs for the CPU. */
const roomSilenceLimit = 40_000;
/** A run is stopped after this many milliseconds in any case. A Raft that never rests reaches a count first. */
export const runLimit = 600_000;
/** Reports are truncated to this many characters. */
const maxReport = 200_000;

const watchdogInterval = 500;

/** The port and the callbacks that connect a room's server to the page. */
export interface RoomHooks {
  /** The port for the messages that raft/lab/harness/runner/protocol.go describes. */
  port: MessagePort;
  /** Receives all of the program's output so far. */
  printed(output: ProgramOutput): void;
  /** Called as soon as the program exits, before the cause is known. */
  ended(): void;
}

/** Finds the lower-case field that caused a failure, among those that lost a value. */
export type FindUnsent = (fields: readonly Field[]) => Promise<Declaration | null>;

/** A compiled program. */
export class Program {
  /** `text` is the text of all source files, and `raft` is the text of only the Raft's files. */
  constructor(
    readonly sandbox: Pick<Sandbox, "start">,
    readonly text: string,
    readonly raft = text,
    readonly findUnsent?: FindUnsent,
  ) {}

  /**
   * Runs a test. The promise rejects if `signal` is aborted. If `changes` is given, the outcome always has a timeline.
   */
  async run(test: string, seed: number, signal: AbortSignal, changes?: readonly Change[]): Promise<Outcome> {
    const begun = performance.now(),
      replay = isOpen("seed") ? `press “Run again with seed ${seed}”` : "";
    const request: RunRequest = { test, seed: String(seed), replay };
    const first: RunRequest = {
      ...request,
      ...(changes ? { changes: [...changes], story: true } : { mode: "complete" }),
    };
    const end = await this.#start(first, signal);
    const refused = read<string>(end, "refused"),
      finding = read<TestResult>(end, "finding")?.failure;
    let result = read<TestResult>(end, "result");
    if (!result && !refused && !end.stopped) {
      const crashed = { ...first, explain: lastWords(end), ...(finding && { finding }) };
      result = read<TestResult>(await this.#start(crashed, signal), "result");
    }
    const judge = async (more: RunRequest = {}) =>
      read<TestResult>(await this.#start({ ...request, ...more, judge: result! }, signal), "result") ?? result;
    // Run again, because the course's verdict is not known yet, or because a second run may confirm a suspected
    // violation.
    if (result?.needsJudge) result = await judge();
    const declaration = changes ? undefined : await this.#causeOf(result);
    if (declaration) result = await judge({ declaration });
    const outcome: Outcome = {
      test,
      seed: isOpen("seed") ? seed : 0,
      verdict: "failed",
      line: "",
      report: "",
      digest: "",
      loops: end.loops,
      output: end.output,
      took: (performance.now() - begun) / 1000,
      ...(declaration && { declaration }),
    };
    if (result) return { ...outcome, ...describe(result, changes === undefined) };
    if (refused) return { ...outcome, verdict: "untested", untested: true, line: `could not be tested: ${refused}` };
    // The program cannot give a verdict: it was terminated, or the student's code crashes before the lab's begins.
    const stopped = isOpen("everything") ? end.stopped : end.stopped.split(":")[0]!; // drop the advice after ":"
    const line = stopped || `the program ended: ${firstLine(lastWords(end))}`;
    const terminated = stopped ? `  Test ${test}, seed ${seed}. Its Worker was terminated.\n` : "";
    const again = isOpen("seed") ? `${terminated}  Again:    ${replay}\n` : "";
    const apart = finding?.message
      ? `  Other findings, which may or may not have led to the above:\n    ${finding.message}\n`
      : "";
    const report = `  ... FAILED: ${line}\n${again}${apart}`;
    return { ...outcome, course: "failed", line, report, reachedLimit: stopped !== "" };
  }

  /** Returns the lower-case field that caused a failure, if any. That needs the language service. */
  async #causeOf(result: TestResult | undefined): Promise<Declaration | undefined> {
    const { unsent } = result?.failure ?? result?.beyond ?? {};
    return (unsent && (await this.findUnsent?.(unsent).catch(() => null))) ?? undefined;
  }

  /**
   * Runs the cases of some gaps. A gap is omitted if the student's code lacks a function that its cases call. A panic
   * in one of the student's goroutines ends the program, and so does log.Fatal. That gap's answers then end before the
   * case that crashed, and the later gaps run in a new program.
   */
  async rows(gaps: readonly GapCode[], signal: AbortSignal, all = gaps): Promise<GapAnswers[]> {
    const gapTexts = Object.fromEntries(all.map(({ number, text }) => [number, text]));
    const end = await this.#start({ rows: gaps.map(({ number }) => number), gapTexts }, signal);
    const answers: GapAnswers[] = read<Answers[]>(end, "rows") ?? [];
    if (end.stopped && !end.loops) throw new Error(end.stopped);
    const isComplete = ({ gap, rows }: Answers) => rows.length >= (gaps.find((one) => one.number === gap)?.cases ?? 0);
    if (end.code === 0 && !end.loops && answers.every(isComplete)) return answers;
    const crash = crashOf(end),
      crashed = answers.pop() ?? { gap: gaps[0]!.number, rows: [] },
      later = gaps.filter(({ number }) => number > crashed.gap);
    return [...answers, { ...crashed, crash }, ...(later.length > 0 ? await this.rows(later, signal, all) : [])];
  }

  /** Returns questions about short runs, chosen by a seed: exam.Question of raft/lab/harness/exam. */
  async exam(seed: number, signal: AbortSignal): Promise<unknown> {
    return read(await this.#start({ exam: true, seed: String(seed) }, signal), "exam");
  }

  /** Searches for short scenarios that break a rule. Those with the fewest changed messages come first. */
  async shorten(rule: string, signal: AbortSignal): Promise<Variant[]> {
    const end = await this.#start({ shorten: rule }, signal);
    const short = read<ShortRun[]>(end, "short") ?? [];
    return short.map(({ test, seed, changes }) => ({ test, seed: Number(seed), changes: changes ?? [] }));
  }

  /** Says whether a service or its Raft caused a failure, given the runs of its test on the textbook Raft and on the
   * student's. It resolves to undefined if it needs more runs: see Comparison in raft/lab/harness/runner. */
  async blame(
    failed: Outcome,
    onTextbook: Outcome[],
    own: Outcome[],
    signal: AbortSignal,
  ): Promise<string | undefined> {
    // A Worker that was stopped leaves no failure.
    const failureOf = ({ verdict, beyond, line, original }: Outcome) =>
      verdict === "failed" || (beyond && failed.beyond) ? (original ?? { message: line }) : null;
    const blame = {
      failure: failureOf(failed),
      onTextbook: onTextbook.map(failureOf),
      failed: own.filter(failureOf).length,
      of: own.length,
    };
    return read<Blame>(await this.#start({ blame }, signal), "blame")?.text;
  }

  /** Runs a test in this program, which must have the race detector. */
  async findRaces(test: string, seed: number, signal: AbortSignal): Promise<RaceRun> {
    const end = await this.#start({ test, seed: String(seed), mode: "course", races: true }, signal);
    const found = read<Race[]>(end, "races"),
      races = Array.isArray(found) ? found.filter(Boolean) : [];
    if (read<TestResult>(end, "result")?.verdict === "passed") return { races };
    const how = end.stopped ? "reached a limit" : "did not pass";
    return { races, unchecked: `the run with the detector ${how}` };
  }

  /** Repeats a passed run to get its timeline. */
  async timeline({ test, seed }: Outcome, signal: AbortSignal): Promise<Timeline | undefined> {
    return read<TestResult>(await this.#start({ test, seed: String(seed), story: true }, signal), "result")?.story;
  }

  /** Repeats a run to get more of its output. */
  async output({ test, seed }: Outcome, signal: AbortSignal): Promise<Partial<Outcome>> {
    return longOutputOf(await this.#start({ test, seed: String(seed), mode: "complete", story: true }, signal));
  }

  /**
   * Replays a run in this program, which must be instrumented, and returns the fields that replace those of its
   * outcome, so that the whole explanation comes from one run. `changes` are the delayed or lost messages of that run.
   */
  async record(
    run: Outcome,
    changes: readonly Change[] | undefined,
    signal: AbortSignal,
    until = run.story?.until ?? 0,
  ): Promise<Partial<Outcome>> {
    const how: RunRequest = changes ? { changes: [...changes] } : hasProblem(run) ? { mode: "complete" } : {};
    if (run.declaration) how.declaration = run.declaration;
    if (run.original && !run.beyond) how.original = withoutExplanation(run.original);
    const end = await this.#start(
      { test: run.test, seed: String(run.seed), story: true, record: true, until, ...how },
      signal,
    );
    const result = read<TestResult>(end, "result") ?? read<TestResult>(end, "finding");
    // After a crash, only the replay knows which fields have lost a value.
    const declaration = run.declaration || changes ? undefined : await this.#causeOf(result);
    if (declaration) return this.record({ ...run, declaration }, changes, signal, until);
    const again = result && describe(result, !changes);
    const recording = again?.story?.recording,
      spins = again?.story?.spins;
    if (spins) return notRecorded(`the loop at ${spins.file}:${spins.line} spins, and needs a time.Sleep`);
    if (again?.notYet && !recording && hasProblem(run)) return { notYet: again.notYet }; // a note needs no lines
    if (until && !recording) return this.record(run, changes, signal, 0); // the replay may fail later
    if (!recording || hasProblem(again) !== hasProblem(run) || (run.course === "failed" && again.beyond))
      return notRecorded("the replay of this seed went differently");
    if (!hasProblem(run)) return { story: again.story!, ...longOutputOf(end) };
    if (run.beyond && again.finding?.rule !== run.finding?.rule) return notRecorded("the replay had another finding");
    const { line, report, story, diagnosis, finding, also, stacks, kind, replay, notYet, delays } = again;
    const harm = again.harm ?? (run.beyond ? run.harm : undefined); // a second, aimed run may have shown it
    const code = recording.code ?? again.code;
    const explanation = { line, report, story, diagnosis, finding, also, stacks, kind, replay, harm, code };
    return { ...explanation, notYet, delays, ...longOutputOf(end) } as Partial<Outcome>;
  }

  /**
   * Runs the program as a room's server until it exits, and returns the cause as one line and in full. The promise
   * rejects if `signal` is aborted.
   */
  async serve(room: Seat, around: RoomHooks, signal: AbortSignal): Promise<{ line: string; text: string }> {
    const end = await this.#start({ room }, signal, around);
    around.ended();
    const line = read<string>(end, "refused") ?? end.stopped;
    if (line) return { line, text: "" };
    const last = await this.#crashReport(end, signal);
    return { line: headline(last), text: truncate(last.text) };
  }

  /** Returns the error output of a crashed program, with an explanation if the lab recognizes it. */
  async #crashReport(end: Exit, signal: AbortSignal): Promise<CrashReport> {
    const words = lastWords(end);
    const explained = read<CrashReport>(await this.#start({ explain: words }, signal), "crash");
    return explained?.found ? explained : { found: false, text: words };
  }

  #start(order: RunRequest, signal: AbortSignal, room?: RoomHooks): Promise<Exit> {
    return new Promise((resolve, reject) => {
      const end: Exit = { results: new Map(), stopped: "", loops: false, code: 0, output: nothing, errors: nothing };
      let checked = performance.now(),
        ran = 0;
      // `alive` is the time of the last heartbeat. It starts as Infinity, so that silenceLimit applies only after the
      // first heartbeat.
      let alive = Infinity,
        strikes = 0;
      const finish = (stopped: string) => {
        clearInterval(timer);
        signal.removeEventListener("abort", abort);
        stop();
        end.stopped = stopped;
        resolve(end);
      };
      const abort = () => {
        reject(new DOMException("stopped", "AbortError")); // before finish, which would resolve the promise
        finish("stopped");
      };
      // A silent Worker is stopped only after two consecutive checks fail. After the machine wakes from sleep, one
      // check can run before the Worker's next heartbeat arrives.
      const timer = setInterval(() => {
        const now = performance.now();
        ran += Math.min(now - checked, silenceLimit); // capped, in case the machine or the page slept
        checked = now;
        // A replay sends no heartbeats while it analyzes its recording.
        const limit = order.record ? runLimit : room ? roomSilenceLimit : silenceLimit;
        strikes = now - alive > limit ? strikes + 1 : 0;
        if (strikes >= 2) {
          end.loops = true;
          finish(
            `stopped after ${limit / 1000} s without progress: ` +
              `${room ? "this computer is overloaded, or " : ""}a loop never ends. ` +
              "If it waits for something, add time.Sleep(10 * time.Millisecond) to its body",
          );
        } else if (!room && ran > runLimit) finish(`stopped after ${runLimit / 1000} s of real time`);
      }, watchdogInterval);
      const tells = openStep();
      const stop = this.sandbox.start(
        { ...order, ...(tells !== "everything" && { tells }) },
        (message) => {
          const news = message as WorkerMessage;
          switch (news?.kind) {
            case "alive":
              alive = performance.now();
              break;
            case "told":
              alive = performance.now();
              end.results.set(String(news.what), String(news.json));
              break;
            case "output":
              [end.output, end.errors] = [printed(news.output), printed(news.errors)];
              room?.printed(end.output);
              break;
            case "exit":
              [end.code, end.output, end.errors] = [Number(news.code), printed(news.output), printed(news.errors)];
              if (news.long) end.long = printed(news.long);
              finish("");
              break;
            case "broken":
              finish(`the Worker failed: ${news.why}`);
          }
        },
        room?.port,
      );
      signal.addEventListener("abort", abort);
      if (signal.aborted) abort();
    });
  }
}

/** Returns the fields of an Outcome whose run could not be recorded. */
export function notRecorded(why: string): Partial<Outcome> {
  return { replay: `Your variables could not be recorded, because ${why}. The verdict stands.` };
}

/** Returns the fields of an Outcome that a result determines. `complete` is false if the run stopped at a finding. */
function describe(result: TestResult, complete: boolean): Partial<Outcome> & Pick<Outcome, "verdict"> {
  const failure = result.failure ?? result.beyond,
    timeline = failure?.story ?? result.story,
    course = result.beyond || (complete && failure) ? result.verdict : result.course;
  return {
    verdict: result.verdict,
    ...(result.beyond && { beyond: true }),
    ...(result.verdict === "untested" && { untested: true }),
    digest: result.digest,
    loops: failure?.kind === "endless loop",
    report: truncate(result.text),
    line: failure
      ? firstLine(failure.message || (result.beyond ? "the lab found a problem" : "it fails"))
      : (result.line || result.text).trim(),
    ...(course && { course }),
    ...(timeline && { story: timeline }),
    ...(result.warnings && { warnings: result.warnings }),
    ...(result.trials && { trials: result.trials }),
    ...(failure?.harm && { harm: failure.harm }),
    ...(failure?.replay && { replay: failure.replay }),
    ...(result.reachedLimit && { reachedLimit: true }),
    ...(failure && { original: withoutDiagram(failure) }),
    ...(failure?.unread && { unread: failure.unread }),
    ...(failure?.notYet && { notYet: failure.notYet }),
    ...(failure?.delays && { delays: failure.delays }),
    ...(failure?.diagnosis && { diagnosis: failure.diagnosis }),
    ...(failure?.finding && { finding: failure.finding }),
    ...(failure?.also && { also: failure.also }),
    ...(failure?.stacks && { stacks: truncate(failure.stacks) }),
    ...(failure?.code && { code: withFolder(failure.code) }),
    ...(failure && result.service && !breaksRaft(failure.finding) && { kind: failure.kind }),
  };
}

/** A stack trace has only a file's name, which can fit several files of a lab. */
function withFolder(code: Code): Code {
  return code.folder && !code.file.includes("/") ? { ...code, file: `${code.folder}/${code.file}` } : code;
}

function withoutDiagram(failure: Failure): Failure {
  const rest = { ...failure };
  delete rest.story;
  delete rest.trace;
  return rest;
}

/** Returns what a replay needs to tell whether it fails in the same way. */
function withoutExplanation({ kind, message, at, code }: Failure): Failure {
  return { kind, message: firstLine(message), at, ...(code && { code }) };
}

interface Exit {
  results: Map<string, string>;
  /** Why the Worker was terminated, or "" if the program exited. */
  stopped: string;
  loops: boolean;
  code: number;
  /** Both streams, in the order of their writes. `errors` has only standard error. */
  output: ProgramOutput;
  errors: ProgramOutput;
  /** The output with the limit of an opened run, if the program has kept that. */
  long?: ProgramOutput;
}

/** Returns an Outcome's fields for the output of an opened run. A terminated Worker sends only its end. */
function longOutputOf({ long, output }: Exit): Partial<Outcome> {
  return { output: long ?? output, hasLongOutput: true };
}

const nothing: ProgramOutput = { text: "", dropped: 0 };

// The next two functions decode data from the sandbox, which is untrusted.

function printed(message: ProgramOutput | undefined): ProgramOutput {
  return { text: String(message?.text ?? ""), dropped: Number(message?.dropped) || 0 };
}

function read<T>(end: Exit, what: string): T | undefined {
  try {
    return (JSON.parse(end.results.get(what) ?? "null") as T | null) ?? undefined;
  } catch {
    return undefined;
  }
}

function lastWords({ errors, code }: Exit): string {
  return errors.text.trim() || `it exited with status ${code} and no output`;
}

/** Reports whether a Raft has certainly broken a rule. */
function breaksRaft(finding: Finding | undefined): boolean {
  return finding !== undefined && finding.certain && !finding.service;
}

/** Returns the line that says why a program exited: the first line of a panic, or else the last line, as after
 * log.Fatal. */
function headline({ found, text }: CrashReport): string {
  return found ? firstLine(text) : text.slice(text.lastIndexOf("\n") + 1);
}

function firstLine(text: string): string {
  const line = text.trim().split("\n", 1)[0]!;
  return line.length > 300 ? line.slice(0, 300) + "…" : line;
}

function truncate(text: string): string {
  const over = text.length - maxReport;
  return over > 0 ? `${text.slice(0, maxReport)}\n(${over} more characters are omitted)\n` : text;
}
