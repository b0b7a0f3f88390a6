// A recording is the part of a timeline that was observed inside the student's program: its variables, and the lines
// that ran. The rest of a lab's timeline is inferred from messages. These types are the JSON of rules.Recording in
// raft/lab/harness/rules.

/** A line of the student's code, and its function. */
export interface Code {
  file: string;
  line: number;
  func: string;
}

/** A sentence about what one server did. `server` is empty if the sentence is about a line that never ran. */
export interface Remark {
  at: number;
  server: string;
  text: string;
  code?: Code;
}

/** A variable of the struct `type` on the server with the given name. */
export interface Variable {
  server: string;
  type: string;
  name: string;
  ofRaft?: boolean;
}

/**
 * A change of a variable. `stack` holds indexes into Recording.sites: the statement that made the change, followed by
 * its callers.
 */
export interface Write {
  at: number;
  variable: number;
  /** Empty if the variable no longer exists. */
  value: string;
  stack: number[];
  /** True if the variable has earlier writes, and the recording omits them. */
  cut?: boolean;
}

export interface Recording {
  /** The rule that `chain` explains, if any. */
  rule?: string;
  /** The writes and decisions that led to the failure. `code` is the line to look at first. */
  chain?: Remark[];
  code?: Code;
  /** A deadlock in one sentence, and the goroutines that wait. `label` is "Deadlock" or "Blocked". */
  summary?: string;
  label?: string;
  waiters?: Remark[];
  /** The holders of other locks, and the goroutines that wait for those locks. */
  locks?: Remark[];
  /** The group whose servers the timeline shows, if the test has several groups. */
  group?: string;
  /**
   * The statements (`sites`) and the variables, to which events and writes refer by index. `end` is a statement's last
   * line.
   */
  sites: (Code & { end: number })[] | null;
  variables: Variable[] | null;
  /** The writes that belong to no event: those before the timeline begins, and those of other groups. */
  writes: Write[] | null;
}

/** The code that one goroutine ran without blocking. */
export interface Ran {
  server: number;
  /** The statements that ran, in order, as indexes into Recording.sites. */
  lines: number[];
  writes?: Write[];
  printed?: string[];
  /** The number of the message that this code handled or sent. */
  message?: number;
  /** The remarks about this code, as indexes into Recording.chain. */
  remarks?: number[];
}

/** Strips the package, the receiver and the names of closures from a function's name. */
export function functionName(func: string): string {
  return func.replace(/(\.(func|gowrap)?\d+)+$/, "").replace(/^.*\./, "");
}

/** Formats a line: "follower.go:88 in acceptLeader". */
export function placeText({ file, line, func }: Code): string {
  return `${file}:${line} in ${functionName(func)}`;
}
