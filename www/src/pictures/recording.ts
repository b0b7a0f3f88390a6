// A recording is the part of a timeline that was observed inside the student's program: its variables, and the lines
// that ran. The rest of a lab's timeline is inferred from messages. recording-json.ts has its types.

import type { Code, Write } from "./recording-json";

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
