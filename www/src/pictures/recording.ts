// A recording is the part of a timeline that was observed inside the student's program: its variables, and the lines
// that ran. The rest of a lab's timeline is inferred from messages. These types are the JSON of rules.Recording in
// raft/lab/harness/rules.

/** A line of the student's code, and its function. */
export interface Code {
  file: string;
  line: number;
  func: string;
  /** The name of the file's folder, if the lab has several files of that name. */
  folder?: string;
}

/** A sentence about what one server did. `server` is empty if the sentence is about a line that never ran. */
export interface Remark {
  at: number;
  server: string;
  text: string;
  code?: Code;
  /** The ID of the execution. */
  line?: number;
}

/** A statement. `end` is its last line, and `count` is how often it ran. */
export interface Site extends Code {
  end: number;
  count: number;
}

/** One execution of a statement. It refers to others by their IDs, which may be missing from the recording. */
export interface Line {
  id: number;
  site: number;
  at: number;
  server: string;
  /** Identifies the lines that one goroutine ran without blocking. */
  step: number;
  /** The call, go statement or RPC that led here, and the last condition that could have prevented it. */
  caller?: number;
  guard?: number;
  values?: Value[];
}

/** The value of an operand in one execution. */
export interface Value {
  operand: number;
  text: string;
  /** The execution that produced the value, and the line within its statement. */
  from?: number;
  fromLine?: number;
  /** The conditions that have skipped an assignment of the variable since then. */
  skipped?: number[];
}

/** A variable of the struct `type` on the server with the given name. */
export interface Variable {
  server: string;
  type: string;
  name: string;
  ofRaft?: boolean;
  role?: "log" | "constant";
}

/** A change of a variable. `line` is the execution of `site` that made the change. */
export interface Write {
  at: number;
  variable: number;
  /** Empty if the variable no longer exists. */
  value: string;
  site: number;
  line: number;
  /** For a log: the term and the length of each run of entries, and the first element's index if it is known. */
  runs?: [number, number][];
  first?: number;
  /** True if the variable has earlier writes, and the recording omits them. */
  cut?: boolean;
}

export interface Recording {
  /** The writes and decisions behind the diagnosis. `code` is the line to look at first. */
  chain?: Remark[];
  code?: Code;
  /** The execution of `code`. */
  start?: number;
  /** The goroutines that wait, if `chain` is about the holder of a lock. */
  waiters?: Remark[];
  /** The holders of other locks, and the goroutines that wait for those locks. */
  locks?: Remark[];
  /** The group whose servers the timeline shows, if the test has several groups. */
  group?: string;
  /** The time up to which Site.count counts. */
  end?: number;
  lines?: Line[] | null;
  /** The tables to which events, lines and writes refer by index. */
  sites: Site[] | null;
  operands?: { text: string; line: number; kind?: "write" | "condition" }[] | null;
  variables: Variable[] | null;
  /** The writes that belong to no event: those before the timeline begins, and those of other groups. */
  writes: Write[] | null;
}

/** The code that one goroutine ran without blocking. */
export interface Ran {
  server: number;
  /** The Line.step of these lines, and the last statement in their outermost function. */
  step: number;
  site: number;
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
