// Runs the student's program in Workers, with time limits. A run is one test, or one server of a room.

import type { Code } from "../../pictures/recording";
import type { Timeline } from "../../pictures/timeline";
import { isOpen, openStep, type Step } from "../../ui/disclosure";
import type { Sandbox } from "./sandbox";

/** The work for one Worker. If `base` is set, `module` is linked against `base`. */
export interface Job {
  module: WebAssembly.Module;
  base?: WebAssembly.Module;
  order: RunRequest;
}

/** The JSON of runner.Request in raft/lab/harness/runner. */
export interface RunRequest {
  test?: string;
  seed?: string;
  /** The suite.Mode of the run. By default, a run stops at the first violation that the lab's checks find. */
  mode?: "complete" | "course";
  /** The result of an earlier run, whose verdict this run must confirm or complete. */
  judge?: object;
  replay?: string;
  record?: boolean;
  story?: boolean;
  /** The teacher's disclosure level. The program withholds anything beyond it. */
  tells?: Step;
  changes?: readonly Change[];
  shorten?: string;
  explain?: string;
  blame?: object;
  rows?: readonly number[];
  exam?: boolean;
  room?: Seats;
}

/** A forced delay or loss of one message: the JSON of labrpc.Change. */
export interface Change {
  call: number;
  reply?: boolean;
  /** In nanoseconds. */
  late?: number;
  lost?: boolean;
}

/** A reproducible run: a test, a seed, and changes to individual messages. */
export interface Variant {
  test: string;
  seed: number;
  changes: readonly Change[];
}

/** The number of servers in a room, and the index of this one. */
export interface Seats {
  seats: number;
  me: number;
}

export interface ProgramOutput {
  text: string;
  dropped: number;
}

/** A message from a Worker to the page. */
export type WorkerMessage =
  | { kind: "alive" }
  | { kind: "told"; what: string; json: string }
  | { kind: "output"; output: ProgramOutput; errors: ProgramOutput }
  | { kind: "exit"; code: number; output: ProgramOutput; errors: ProgramOutput }
  | { kind: "broken"; why: string };

/** How a run ended. */
export interface Outcome {
  test: string;
  seed: number;
  verdict: "passed" | "failed" | "skipped";
  /** True if the verdict is "skipped" because the lab could not run the test. */
  untested?: boolean;
  /** A one-line summary: the statistics of a passed run, or the failure. */
  line: string;
  /** The full text report, including the trace. */
  report: string;
  output: ProgramOutput;
  /** Real time, in seconds. */
  took: number;
  digest: string;
  /** True if the run was stopped because of a busy loop. */
  loops: boolean;
  /**
   * The events before the failure. If the last event is "broken", that event names the broken rule and the events that
   * prove the violation.
   */
  story?: Timeline;
  finding?: Finding;
  /** The other findings of the run. */
  also?: Finding[];
  /** The stacks of the goroutines that panicked or are blocked. */
  stacks?: string;
  /**
   * The verdict of the course's own test on a failed run. If it is "passed", only the lab's extra checks failed, and
   * the other fields describe their finding. The field is absent for a run with changed messages, because such a run
   * stops at the first finding.
   */
  course?: "passed" | "failed";
  /** The safety violation that was observed. If there is none, the finding is only a suspicion. */
  harm?: string;
  /** For a service's test, the kind of failure. It is unset if the Raft itself certainly broke a rule. */
  kind?: string;
  /**
   * Says whether the service or the student's Raft caused the failure, once the student has clicked "Service or Raft?".
   */
  blame?: string;
  /** The situations that a passed run exercised; see Statement in compile/compiler.ts. */
  trials?: string[];
  /** The line that caused the failure, if known. */
  code?: Code;
  /** True once the run has been replayed for a recording, or if it cannot be replayed. */
  located?: boolean;
  /** A note about the replay, if it did not reproduce the run exactly. */
  replay?: string;
}

/** The broken rule that explains a failure: the JSON of rules.Finding. */
export interface Finding {
  rule: string;
  certain: boolean;
  /** True if the rule applies to a service rather than to Raft. */
  service?: boolean;
  /** True if the run shows no connection between the finding and the failure. */
  unrelated?: boolean;
  /** The rule in one sentence, and its place in the paper. */
  sentence: string;
  where: string;
  /** Which server broke the rule, and how. */
  text: string;
  hints: string[];
  /** The time in nanoseconds since the test began. */
  at: number;
}

/** A run is stopped after this many milliseconds without a heartbeat, which indicates a busy loop. */
export const silenceLimit = 10_000;
/** Like silenceLimit, but for a room's server, which competes with other tabs for the CPU. */
const roomSilenceLimit = 40_000;
/** A run is stopped after this many milliseconds in any case. */
export const runLimit = 120_000;
/** Reports are truncated to this many characters. */
const maxReport = 200_000;

const watchdogInterval = 500;

/** The JSON of a test's result, as raft/lab/harness/runner reports it. */
interface TestResult {
  /** "untested" means that the lab itself has failed. The page shows it as a skipped test, with the reason. */
  verdict: "passed" | "failed" | "skipped" | "untested";
  /** True for a test of a service. */
  service?: boolean;
  line: string;
  text: string;
  digest: string;
  story?: Timeline;
  trials?: string[];
  course?: "passed" | "failed";
  needsJudge?: boolean;
  failure?: Failure;
  /** A finding in a run that passes the course's test. */
  beyond?: Failure;
}
interface Failure {
  kind: string;
  message: string;
  harm?: string;
  finding?: Finding;
  also?: Finding[];
  story?: Timeline;
  code?: Code;
  stacks?: string;
}
interface Explained {
  found: boolean;
  text: string;
  code?: Code;
}

/** The port and the callbacks that connect a room's server to the page. */
export interface RoomHooks {
  /** The port for the messages that raft/lab/harness/runner/protocol.go describes. */
  port: MessagePort;
  /** Receives all of the program's output so far. */
  printed(output: ProgramOutput): void;
  /** Called as soon as the program exits, before the cause is known. */
  ended(): void;
}

/**
 * The results of the student's code in the cases of one gap. If the student's code panicked or blocked, `code` is the
 * line where that happened.
 */
export interface Answers {
  gap: number;
  rows: { you: string; why?: string; code?: Code }[];
}

/** A compiled program. */
export class Program {
  /** `text` is the text of all source files, and `raft` is the text of only the Raft's files. */
  constructor(
    readonly sandbox: Pick<Sandbox, "start">,
    readonly text: string,
    readonly raft = text,
  ) {}

  /**
   * Runs a test. The promise rejects if `signal` is aborted. If `changes` is given, the outcome always has a timeline.
   */
  async run(test: string, seed: number, signal: AbortSignal, changes?: readonly Change[]): Promise<Outcome> {
    const begun = performance.now(),
      replay = isOpen("seed") ? `press “Run again with seed ${seed}”` : "";
    const request: RunRequest = { test, seed: String(seed), replay };
    const end = await this.#start(
      { ...request, ...(changes ? { changes, story: true } : { mode: "complete" }) },
      signal,
    );
    let result = read<TestResult>(end, "result");
    if (result?.needsJudge)
      // Run again, because the course's verdict is not known yet, or because a second run may confirm a suspected
      // violation.
      result = read<TestResult>(await this.#start({ ...request, judge: result }, signal), "result") ?? result;
    const outcome: Outcome = {
      test,
      seed: isOpen("seed") ? seed : 0,
      verdict: "failed",
      line: "",
      report: "",
      digest: "",
      loops: end.loops,
      output: join(end.output, end.errors),
      took: (performance.now() - begun) / 1000,
    };
    if (result) return { ...outcome, ...describe(result, changes === undefined) };
    const refused = read<string>(end, "refused");
    if (refused) return { ...outcome, verdict: "skipped", untested: true, line: `could not be tested: ${refused}` };
    outcome.course = "failed";
    // An earlier finding is not known to have caused the exit, so the report lists it separately.
    const finding = read<TestResult>(end, "finding")?.failure?.message;
    const apart = finding
      ? `  Other findings, for which the run shows no connection to the above:\n    ${finding}\n`
      : "";
    if (end.stopped) {
      const line = isOpen("everything") ? end.stopped : end.stopped.split(":")[0]!; // drop the advice after ":"
      const again = isOpen("seed")
        ? `  Test ${test}, seed ${seed}. Its Worker was terminated.\n  Again:    ${replay}\n`
        : "";
      return { ...outcome, line, report: `  ... FAILED: ${line}\n${again}${apart}` };
    }
    if (!finding && !changes) {
      // The program may have crashed in a step that the lab adds to the course's test.
      const courseOnly = read<TestResult>(await this.#start({ ...request, mode: "course" }, signal), "result");
      if (courseOnly?.verdict === "passed") outcome.course = "passed";
    }
    const crashed = await this.#explain(outcome, end, replay, signal);
    return { ...crashed, report: crashed.report + apart };
  }

  /** Runs the cases of some gaps. A gap is omitted if the student's code lacks a function that its cases call. */
  async rows(gaps: readonly number[], signal: AbortSignal): Promise<Answers[]> {
    return read<Answers[]>(await this.#start({ rows: gaps }, signal), "rows") ?? [];
  }

  /** Returns questions about short runs, chosen by a seed: exam.Question of raft/lab/harness/exam. */
  async exam(seed: number, signal: AbortSignal): Promise<unknown> {
    return read(await this.#start({ exam: true, seed: String(seed) }, signal), "exam");
  }

  /** Searches for short scenarios that break a rule. Those with the fewest changed messages come first. */
  async shorten(rule: string, signal: AbortSignal): Promise<Variant[]> {
    const end = await this.#start({ shorten: rule }, signal);
    const short = read<(Omit<Variant, "seed"> & { seed: string })[]>(end, "short") ?? [];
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
    const failureOf = ({ verdict, course, kind, line, harm, finding, stacks }: Outcome) =>
      verdict === "failed" && (course === "failed" || course === failed.course)
        ? { kind, message: line, harm, finding, stacks }
        : null;
    const blame = {
      failure: failureOf(failed),
      onTextbook: onTextbook.map(failureOf),
      failed: own.filter(failureOf).length,
      of: own.length,
    };
    return read<{ text: string }>(await this.#start({ blame }, signal), "blame")?.text;
  }

  /** Repeats a passed run to get its timeline. */
  async timeline({ test, seed }: Outcome, signal: AbortSignal): Promise<Timeline | undefined> {
    return read<TestResult>(await this.#start({ test, seed: String(seed), story: true }, signal), "result")?.story;
  }

  /**
   * Replays a run in this program, which must be instrumented, and returns the fields to add to its outcome. `changes`
   * are the delayed or lost messages of that run.
   */
  async record(run: Outcome, changes: readonly Change[] | undefined, signal: AbortSignal): Promise<Partial<Outcome>> {
    const how: RunRequest = changes ? { changes } : run.verdict === "failed" ? { mode: "complete" } : {};
    const end = await this.#start(
      { test: run.test, seed: String(run.seed), story: true, record: true, ...how },
      signal,
    );
    const result = read<TestResult>(end, "result") ?? read<TestResult>(end, "finding");
    const { story: timeline, verdict, finding, line } = result ? describe(result, !changes) : ({} as Partial<Outcome>);
    if (!timeline?.recording || verdict !== run.verdict || (run.story && finding?.rule !== run.finding?.rule))
      return notRecorded("the replay of this seed went differently");
    const { code, rule } = timeline.recording;
    const recorded: Partial<Outcome> = { story: timeline };
    if (code && (!rule || rule === finding?.rule)) recorded.code = code;
    const lastMessage = ({ events }: Timeline) => JSON.stringify(events.filter(({ kind }) => kind === "sent").at(-1));
    if (run.story && lastMessage(run.story) !== lastMessage(timeline))
      Object.assign(
        recorded,
        { line, replay: "This is another run of the seed, which ends in the same way." },
        finding && { finding },
      );
    return recorded;
  }

  /**
   * Runs the program as a room's server until it exits, and returns the cause as one line and in full. The promise
   * rejects if `signal` is aborted.
   */
  async serve(room: Seats, around: RoomHooks, signal: AbortSignal): Promise<{ line: string; text: string }> {
    const end = await this.#start({ room }, signal, around);
    around.ended();
    const line = read<string>(end, "refused") ?? end.stopped;
    if (line) return { line, text: "" };
    const last = await this.#crashReport(end, signal);
    return { line: headline(last), text: truncate(last.text) };
  }

  /** Returns the error output of a crashed program, with an explanation if the lab recognizes it. */
  async #crashReport(end: Exit, signal: AbortSignal): Promise<Explained> {
    const words = end.errors.text.trim() || `it exited with status ${end.code} and no output`;
    const explained = read<Explained>(await this.#start({ explain: words }, signal), "crash");
    return explained?.found ? explained : { found: false, text: words };
  }

  async #explain(outcome: Outcome, end: Exit, replay: string, signal: AbortSignal): Promise<Outcome> {
    const last = await this.#crashReport(end, signal),
      { text, code } = last;
    return {
      ...outcome,
      line: `the program ended: ${headline(last)}`,
      report: truncate(
        `  ... FAILED: the program ended\n  ${text}\n${isOpen("seed") ? `  Again:    ${replay}\n` : ""}`,
      ),
      ...(code && { code, stacks: truncate(text.slice(text.indexOf("\n") + 1)) }),
    };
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
        const limit = room ? roomSilenceLimit : silenceLimit;
        strikes = now - alive > limit ? strikes + 1 : 0;
        if (strikes >= 2) {
          end.loops = true;
          finish(
            `stopped after ${limit / 1000} s without progress: ` +
              `${room ? "this computer is overloaded, or " : ""}a loop never ends. ` +
              "If it should run only once, use if instead of for. If it waits for something, " +
              "add time.Sleep(10 * time.Millisecond) to its body",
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
              room?.printed(join(end.output, end.errors));
              break;
            case "exit":
              [end.code, end.output, end.errors] = [Number(news.code), printed(news.output), printed(news.errors)];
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
function describe(result: TestResult, complete: boolean): Partial<Outcome> {
  const failure = result.failure ?? result.beyond,
    timeline = failure?.story ?? result.story,
    course = result.beyond ? "passed" : complete && failure ? "failed" : result.course;
  return {
    verdict: failure ? "failed" : result.verdict === "untested" ? "skipped" : result.verdict,
    ...(result.verdict === "untested" && { untested: true }),
    digest: result.digest,
    loops: failure?.kind === "endless loop",
    report: truncate(result.text),
    line: failure
      ? firstLine(failure.message || (result.beyond ? "the lab found a problem" : "it fails"))
      : (result.line || result.text).trim(),
    ...(course && { course }),
    ...(timeline && { story: timeline }),
    ...(result.trials && { trials: result.trials }),
    ...(failure?.harm && { harm: failure.harm }),
    ...(failure?.finding && { finding: failure.finding }),
    ...(failure?.also && { also: failure.also }),
    ...(failure?.stacks && { stacks: truncate(failure.stacks) }),
    ...(failure?.code && { code: failure.code }),
    ...(failure && result.service && !breaksRaft(failure.finding) && { kind: failure.kind }),
  };
}

interface Exit {
  results: Map<string, string>;
  /** Why the Worker was terminated, or "" if the program exited. */
  stopped: string;
  loops: boolean;
  code: number;
  output: ProgramOutput;
  errors: ProgramOutput;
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

function join(a: ProgramOutput, b: ProgramOutput): ProgramOutput {
  return { text: a.text + b.text, dropped: a.dropped + b.dropped };
}

/** Reports whether a Raft has certainly broken a rule. */
function breaksRaft(finding: Finding | undefined): boolean {
  return finding !== undefined && finding.certain && !finding.service;
}

/** Returns the line that says why a program exited: the first line of a panic, or else the last line, as after
 * log.Fatal. */
function headline({ found, text }: Explained): string {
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
