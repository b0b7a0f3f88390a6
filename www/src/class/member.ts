// A student's side of a class: what this browser knows of the person, what it tells the teacher, and
// what the teacher has said. It touches no page, so that its rules are tested without a browser.

import { linkFields } from "../ui/link";
import type { Progress } from "../ui/progress";
import { merge, put, readFacts, word, type Facts } from "./facts";
import { isRude, madeUpName, tidyName } from "./names";

/** What a browser keeps of its class. */
export interface Membership {
  /** The teacher's public key, from the link. */
  key: string;
  /** The person's secret key. Whoever has it is this person, and the name is only a label. */
  secret: string;
  facts: Facts;
  /** The words on each subject that came from this browser last. Another device may have newer ones. */
  noted: Record<string, string>;
  /** The teacher's clock minus ours, in milliseconds, once it is known. */
  ahead?: number;
  /** When the teacher gave the order that this browser has followed last. */
  followed: number;
  /** How much the lab tells, as the teacher has said: a Plan as JSON (tells.ts). It also counts without the teacher's
   * page. */
  tells?: string;
  /** The test of the class, a ClassTest as JSON (lab/exam/paper.ts). */
  exam?: string;
  /** The name of the room to which that order led, if all phones are one Raft there. */
  room?: string;
}

/** A student's letter has all that is known, each time. */
export interface StudentLetter {
  told: Facts;
}

/** The teacher's answer. */
export interface TeacherLetter {
  /** The time by the teacher's clock. */
  at: number;
  /** What the teacher has said to everybody: see teacherSays. */
  said: Facts;
  /** What the teacher knows of the person, if the letter did not have all of it. */
  you?: Facts;
  /** The teacher has removed the person. */
  out?: boolean;
  /** It is this person's turn to load the lab. */
  load?: boolean;
  /** What the board calls the person, while all phones are one Raft. */
  called?: string;
  /** The teacher wants to show a run that broke this rule. */
  want?: string;
}

/** The subjects on which students tell something. */
export const studentTells =
  /^(?:name|place|laptop|lab|exam|lesson \d{1,3}|guess \d{1,3}|gap \d{1,2}|test \w{1,40}|broken [\w-]{1,60})$/;
/** The subjects on which a teacher speaks to everybody:
 *
 *   go      "lesson 3", "exam", or "room " and the end of an invitation: everybody goes there
 *   pause   "on" while everybody looks up
 *   tells   how much the lab tells: a Plan as JSON (tells.ts), or "" for everything
 *   exam    the test that the class has: a ClassTest as JSON (lab/exam/paper.ts)
 *   exams   when each of its tests began, separated by spaces: see results.ts
 *   ask     a Question as JSON, while the class answers it
 *   answer  the same Question with its answer, while the class sees it
 */
export const teacherSays = /^(?:go|pause|tells|exams?|ask|answer)$/;

/** Where a person works whose page is in the Raft of all phones. */
export const inOneRaft = "one Raft";

/** An order is followed by those who come back within this time, in milliseconds. */
const orderLasts = 60 * 60_000;
/** The clocks of the pages may differ by this much without harm. */
const day = 24 * 60 * 60_000;

/** Where a Membership is kept. */
export interface Shelf {
  read(): string | null;
  write(text: string): void;
}

export function newMembership(key: string, secret: string, id: string): Membership {
  return { key, secret, facts: put({}, "name", madeUpName(id), 0), noted: {}, followed: 0 };
}

/** Returns what this browser has noted, by subject. */
export function wordsOf({ lessons, guesses, gaps, passed, broken, work, exam }: Progress): Record<string, string> {
  const all = (kind: string, which: readonly (number | string)[]) => which.map((one) => [`${kind} ${one}`, "done"]);
  return Object.fromEntries([
    ...all("lesson", lessons),
    ...all("gap", gaps),
    ...all("test", passed),
    ...all("broken", broken),
    ...Object.entries(guesses).map(([lesson, guess]) => [`guess ${lesson}`, String(guess)]),
    ["place", work],
    ...(exam ? [["exam", exam]] : []),
  ]) as Record<string, string>;
}

export class Member {
  /** What the teacher has said to everybody since this page was opened. */
  said: Facts = {};
  out = false;
  #called = "";

  /** clock returns the time of this computer. */
  constructor(
    private readonly shelf: Shelf,
    private readonly clock: () => number,
  ) {}

  /** Other tabs of the browser change it, too. It is undefined when the person has left the class. */
  get kept(): Membership | undefined {
    try {
      const kept = JSON.parse(this.shelf.read() ?? "null") as Membership | null;
      return kept?.key && kept.secret ? kept : undefined;
    } catch {
      return undefined;
    }
  }

  get name(): string {
    return word(this.kept?.facts ?? {}, "name");
  }

  /** What the class calls the person. The board gives numbers to people of the same name. */
  get called(): string {
    return this.#called || this.name;
  }

  /** Returns a letter with all that is known of the person. */
  letter(): StudentLetter {
    return { told: this.kept?.facts ?? {} };
  }

  /** Takes over what was done in this browser. Returns whether there is anything new to tell. */
  notice(words: Record<string, string>): boolean {
    return this.#change((kept) => {
      // A rule that is no longer broken is not in the list.
      const mended = Object.keys(kept.noted)
        .filter((subject) => subject.startsWith("broken ") && !(subject in words))
        .map((subject) => [subject, ""]);
      const news = [...Object.entries(words), ...mended].filter(
        ([subject, said]) => (kept.noted[subject!] ?? "") !== said,
      ) as [string, string][];
      if (news.length === 0) return kept;
      return {
        ...kept,
        noted: { ...kept.noted, ...Object.fromEntries(news) },
        facts: news.reduce((facts, [subject, said]) => put(facts, subject, said, this.#now(kept)), kept.facts),
      };
    });
  }

  /** Changes the name. Returns why it cannot be this one, or "". */
  rename(typed: string): string {
    const name = tidyName(typed);
    if (name === "") return "Type a name first.";
    if (isRude(name)) return "Choose another name, please.";
    this.#change((kept) => ({ ...kept, facts: put(kept.facts, "name", name, this.#now(kept)) }));
    return "";
  }

  /** Takes a letter of the teacher. Returns undefined if it is none. */
  hear(given: unknown): TeacherLetter | undefined {
    const letter = given as TeacherLetter | undefined,
      now = this.clock();
    if (!letter?.said || !Number.isSafeInteger(letter.at)) return undefined;
    this.said = merge(this.said, readFacts(letter.said, teacherSays, letter.at + day));
    this.out = letter.out === true;
    if (letter.called) this.#called = tidyName(String(letter.called)); // it stays until the next Raft
    this.#change((kept) => {
      const facts = merge(kept.facts, readFacts(letter.you, studentTells, letter.at + day)),
        ahead = letter.at - now;
      const tells = word(this.said, "tells"),
        exam = word(this.said, "exam");
      const same = facts === kept.facts && tells === (kept.tells ?? "") && exam === (kept.exam ?? "");
      return same && Math.abs(ahead - (kept.ahead ?? Infinity)) < 1000 ? kept : { ...kept, facts, ahead, tells, exam };
    });
    return letter;
  }

  /** Returns where the teacher has sent everybody. The browser's pages get each order only once. */
  order(): string | undefined {
    const [at, where] = this.said["go"] ?? [0, ""],
      { kept } = this;
    if (!kept || where === "" || at <= kept.followed || this.#now(kept) - at > orderLasts) return undefined;
    const room = where.startsWith("room ") ? (linkFields(where.slice(5)).get("room") ?? "") : "";
    this.#change((now) => ({ ...now, followed: at, room }));
    return where;
  }

  /** The time by the teacher's clock. Until it is known, all that happened was "before". */
  #now(kept: Membership): number {
    return kept.ahead === undefined ? 0 : this.clock() + kept.ahead;
  }

  #change(change: (kept: Membership) => Membership): boolean {
    const { kept } = this,
      changed = kept && change(kept);
    if (!changed || changed === kept) return false;
    this.shelf.write(JSON.stringify(changed));
    return true;
  }
}
