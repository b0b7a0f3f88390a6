// Compares the board with what the seats expect.

import { now } from "./browsers";
import { second } from "./script";
import type { Row, Seat } from "./seat";

/** The board may show what was true this many milliseconds ago. It gives a closed page 20 s to come back. */
export const maxLag = 25 * second;

const fields = ["here", "lessons", "gaps", "tests", "place", "failure", "stuck", "no laptop"] as const;

export interface Fault {
  at: number;
  seat: number;
  /** The same for all faults of a kind. */
  kind: string;
  details: string;
}

/** For each field, the last time at which each value was right. The value `anything` stands for all. */
type History = Record<keyof Row, Map<unknown, number>>;
const anything = Symbol();

export class Checker {
  /** The first fault of each kind. */
  readonly faults = new Map<string, Fault>();
  #students = new Map<string, { joinedAt: number; history: History }>();

  /** Notes what is right now. */
  record(seat: Seat): void {
    for (const person of seat.people) {
      if (!this.#students.has(person.name)) {
        const history = Object.fromEntries(fields.map((field) => [field, new Map()])) as History;
        this.#students.set(person.name, { joinedAt: now, history });
      }
      const { history } = this.#students.get(person.name)!;
      const expected = seat.expected(person);
      for (const field of fields) for (const value of expected[field] ?? [anything]) history[field].set(value, now);
    }
  }

  check(board: ReadonlyMap<string, Row>, seat: Seat): void {
    this.record(seat);
    for (const person of seat.people) {
      const { joinedAt, history } = this.#students.get(person.name)!;
      const row = board.get(person.name);
      if (now - joinedAt <= maxLag) continue;
      if (!row) {
        this.#report(seat, "a student has no row", person.name);
        continue;
      }
      for (const field of fields) {
        const wasRight = (value: unknown) => now - (history[field].get(value) ?? -Infinity) <= maxLag;
        if (wasRight(row[field]) || wasRight(anything)) continue;
        const right = [...new Set<unknown>(seat.expected(person)[field])].join('" or "');
        const isList = ["lessons", "gaps", "tests", "place"].includes(field);
        const device = seat.device.isLaptop ? "laptop" : "phone";
        const kind = isList ? `the field ${field} is wrong` : `${field} is "${row[field]}" on a ${device}`;
        this.#report(seat, kind, `${person.name} has "${row[field]}" instead of "${right}"`);
      }
    }
  }

  #report(seat: Seat, kind: string, details: string): void {
    if (!this.faults.has(kind)) this.faults.set(kind, { at: now, seat: seat.number, kind, details });
  }
}
