// A student's state in a class, and the messages exchanged with the teacher. It does not use the DOM, so it is tested
// without a browser.

import { linkFields } from "../../ui/link";
import type { Progress } from "../../ui/progress";
import { isInLab } from "./course";
import { merge, put, readFacts, resultPrefix, getValue, select, timeOf } from "./facts";
import { generatedName, normalizeName, refusalOfName } from "./names";
import { latestQuizOf, resultKeys } from "./marks";
import { mismatchOf, protocol, type Mismatch } from "./protocol";
import { isLive, readQuiz } from "../../membership/quiz";
import type { Facts, Membership } from "../../membership/state";

/** A message from a student to the teacher. It always contains the student's whole state. */
export interface StudentMessage {
  /** See protocol.ts. */
  protocol: number;
  told: Facts;
  /** See Membership.papers. */
  papers: Facts;
  /** Code cannot be written on the sending page. This is no fact, because it differs between a student's devices. */
  phone?: boolean;
  /** The student has left the computer, and another one's page sends this message: see unsent.ts. */
  absent?: boolean;
}

/** A message from the teacher to a student: either a reply or a broadcast. */
export interface TeacherMessage {
  /** See protocol.ts. */
  protocol: number;
  /** The time by the teacher's clock. */
  at: number;
  /** The teacher's broadcast state: see teacherKeys. */
  said: Facts;
  /** The teacher's copy of the student's facts, sent only if the student's message had missing or outdated facts. */
  you?: Facts;
  /** The quiz result whose arrival this message confirms, or "". */
  got: string;
  /** This message confirms the work of an absent student. */
  gotAbsent?: boolean;
  /** The student's paper that counts in the current quiz, a Result as JSON. It may be from another device. */
  counted?: string;
  /** The student's index in the roster, sent once there is a quiz. It selects different questions for each student. */
  seat?: number;
  /** The teacher has removed the student, or the class is full. */
  out?: boolean;
  /** The class has no space for the student, so the teacher has kept nothing of the message. */
  full?: boolean;
  /** It is this student's turn to preload the lab. */
  load?: boolean;
  /** The student's name on the board, sent while the class forms a cluster. */
  called?: string;
  /** The teacher requests a run that violated this rule. */
  want?: string;
}

/**
 * The keys of a student's facts. "failure" is a Failure as JSON (ui/progress.ts), and "part E" is the number of passed
 * tests of a service. "exam" is the latest Result of a quiz; stored keys and fields call a quiz "exam" or "test".
 * A page ignores keys and commands that it does not know.
 */
export const studentKeys =
  /^(?:name|number|place|laptop|lab|exam|failure|part [A-Z]|lesson \d{1,3}|guess \d{1,3}|gap \d{1,2}|test \w{1,40}|broken [\w-]{1,60})$/;
/** The keys that the teacher broadcasts:
 *
 *   go      a navigation command: an Activity's id (course.ts), "exam", or "room " and the fragment of an invitation
 *   last    the id of the class's latest Activity, from which it continues after a quiz or a cluster
 *   pause   "on" while the class is paused
 *   tells   the disclosure Plan as JSON (membership/disclosure.ts), or "" to show everything
 *   exam    the current quiz, a Quiz as JSON (quiz.ts)
 *   exams   the start times of all quizzes, separated by spaces: see marks.ts
 *   ask     a Question as JSON, while the poll is open
 *   answer  the same Question with its answer, while that is shown
 */
export const teacherKeys = /^(?:go|last|pause|tells|exams?|ask|answer)$/;

/** The activity of a student whose page is a server in the class's cluster. The value is stored, so it must not
 * change. */
export const inClassCluster = "one Raft";

/** A navigation command or a pause holds for this many milliseconds. An activity of the lab can fill a double period. */
const commandLifetime = 60 * 60_000;
const labCommandLifetime = 3 * commandLifetime;
/** How many papers a browser keeps. Each message has all of them. */
const maxPapers = 8;

/** The storage of a Membership. */
export interface MembershipStorage {
  /** Returns undefined once the student has left the class. */
  read(): Membership | undefined;
  write(membership: Membership): void;
  /** Stores facts that the student has typed, so that no other tab's write can undo them. */
  writeEntered(facts: Facts): void;
}

/** Returns the time until which the teacher has paused the class. A pause that is left on ends by itself. */
export function pauseEnd(said: Facts, now: number): number {
  return timeOf(said["pause"], now) + (getValue(said, "pause") === "on" ? commandLifetime : 0);
}

export function isPaused(said: Facts, now: number): boolean {
  return getValue(said, "pause") === "on" && now < pauseEnd(said, now);
}

/** Returns where the teacher last sent the class, or "" if that was in an earlier session. */
export function destinationOf(said: Facts, now: number): string {
  const where = getValue(said, "go");
  return now - timeOf(said["go"], now) > (isInLab(where) ? labCommandLifetime : commandLifetime) ? "" : where;
}

export function newMembership(key: string, secret: string, id: string): Membership {
  return { key, secret, facts: put({}, "name", generatedName(id), 0), noted: {}, followed: 0, unnamed: true };
}

/** Converts this browser's progress to the keys and values of facts. */
export function progressValues({
  lessons,
  guesses,
  gaps,
  laterGaps,
  passed,
  service,
  shards,
  broken,
  failure,
  work,
  quizResult,
}: Progress): Record<string, string> {
  const all = (kind: string, which: readonly (number | string)[]) => which.map((one) => [`${kind} ${one}`, "done"]);
  return Object.fromEntries([
    ...all("lesson", lessons),
    ...all("gap", [...gaps, ...laterGaps]),
    ...all("test", passed),
    ...all("broken", broken),
    ...Object.entries(guesses).map(([lesson, guess]) => [`guess ${lesson}`, String(guess)]),
    ["part E", service > 0 ? String(service) : ""],
    ["part F", shards > 0 ? String(shards) : ""],
    ["failure", failure],
    ["place", work],
    ...(quizResult ? [["exam", quizResult]] : []),
  ]) as Record<string, string>;
}

/** Returns a browser's papers, including the latest result in its facts. */
function papersWith(papers: Facts, facts: Facts): Facts {
  const key = resultPrefix + latestQuizOf(facts);
  if (!resultKeys.test(key)) return papers;
  return Object.fromEntries(Object.entries(merge(papers, { [key]: facts["exam"]! })).slice(-maxPapers));
}

function refusalIn({ out, full }: TeacherMessage): Member["refusal"] {
  if (full === true) return "full";
  return out === true ? "out" : undefined;
}

export class Member {
  /** The teacher's broadcast state, as received since this page loaded. */
  said: Facts = {};
  /** Why the teacher's latest message leaves the student out, or why this page has refused that message. */
  refusal: "out" | "full" | Mismatch | undefined;
  #boardName = "";

  /** clock returns the time of this computer. */
  constructor(
    private readonly storage: MembershipStorage,
    private readonly clock: () => number,
  ) {}

  /** It is read from storage on each access, because other tabs also change it. */
  get membership(): Membership | undefined {
    return this.storage.read();
  }

  get name(): string {
    return getValue(this.membership?.facts ?? {}, "name");
  }

  /** The student number for the teacher's export, or "". */
  get number(): string {
    return getValue(this.membership?.facts ?? {}, "number");
  }

  /** The student's name on the board, which has a number appended if another student has the same name. */
  get boardName(): string {
    return this.#boardName || this.name;
  }

  /** Returns a message with the student's whole state. */
  message(phone = false): StudentMessage {
    const { facts = {}, papers = {} } = this.membership ?? {};
    return { protocol, told: facts, papers, ...(phone && { phone }) };
  }

  /** Records this browser's progress. Returns whether there is anything new to send. */
  recordProgress(words: Record<string, string>): boolean {
    return this.#change((kept) => {
      // A rule that is no longer violated is absent from the progress, so its fact must be cleared.
      const fixed = Object.keys(kept.noted)
        .filter((key) => key.startsWith("broken ") && !(key in words))
        .map((key) => [key, ""]);
      const news = [...Object.entries(words), ...fixed].filter(([key, said]) => (kept.noted[key!] ?? "") !== said) as [
        string,
        string,
      ][];
      if (news.length === 0) return kept;
      const facts = news.reduce((all, [key, said]) => put(all, key, said, this.#now(kept)), kept.facts);
      // An earlier release may have stored a result that is not among the papers.
      const papers = [kept.facts, facts].reduce(papersWith, kept.papers ?? {});
      return { ...kept, noted: { ...kept.noted, ...Object.fromEntries(news) }, facts, papers };
    });
  }

  /** Changes the name. Returns the reason if the name is rejected, or else "". */
  rename(typed: string): string {
    const refusal = refusalOfName(typed);
    if (refusal) return refusal;
    this.setFact("name", normalizeName(typed));
    this.#change((kept) => (kept.unnamed ? { ...kept, unnamed: false } : kept));
    return "";
  }

  /** Sets a fact that the student has entered. Returns false if the student has left the class. */
  setFact(key: string, value: string): boolean {
    return this.#change((kept) => {
      const facts = put(kept.facts, key, value, this.#now(kept));
      this.storage.writeEntered({ [key]: facts[key]! });
      return { ...kept, facts };
    });
  }

  /** Handles a message from the teacher. Returns undefined if it is malformed or refused. */
  receive(given: unknown): TeacherMessage | undefined {
    const mismatch = mismatchOf(given);
    if (mismatch) {
      this.refusal = mismatch;
      return undefined;
    }
    const message = given as TeacherMessage | undefined,
      now = this.clock();
    if (!message?.said || !Number.isSafeInteger(message.at)) return undefined;
    this.said = [this.membership?.said ?? {}, readFacts(message.said, teacherKeys)].reduce(merge, this.said);
    this.refusal = refusalIn(message);
    // Messages carry `called` only while the class forms a cluster, so keep the last value.
    if (message.called) this.#boardName = normalizeName(String(message.called));
    const you = readFacts(message.you, studentKeys);
    this.#change((kept) => {
      const facts = merge(kept.facts, you);
      const result = getValue(facts, "exam");
      const ahead = message.at - now;
      const changed: Membership = {
        ...kept,
        facts,
        ahead: Math.abs(ahead - (kept.ahead ?? Infinity)) < 1000 ? kept.ahead! : ahead,
        said: select(this.said, (key) => key === "tells" || key === "exam"),
        tells: getValue(this.said, "tells"),
        exam: getValue(this.said, "exam"),
        seat: Number.isSafeInteger(message.seat) ? Math.abs(message.seat!) : (kept.seat ?? 0),
        counted: typeof message.counted === "string" ? message.counted : "",
        delivered: message.got === result ? result : (kept.delivered ?? ""),
      };
      return JSON.stringify(changed) === JSON.stringify(kept) ? kept : changed;
    });
    return message;
  }

  /** Returns the destination of a new navigation command. Only one of the browser's tabs gets each command. */
  takeCommand(): string | undefined {
    const [at, where] = this.said["go"] ?? [0, ""],
      { membership: kept } = this;
    if (!kept || at <= kept.followed || destinationOf(this.said, this.#now(kept)) === "") return undefined;
    if (where === "exam" && !isLive(readQuiz(getValue(this.said, "exam")), this.#now(kept))) return undefined;
    const room = where.startsWith("room ") ? (linkFields(where.slice(5)).get("room") ?? "") : "";
    this.#change((now) => ({ ...now, followed: at, room }));
    return where;
  }

  /**
   * Returns the time on the teacher's clock. It returns 0 until the clock offset is known, so that facts recorded
   * before then lose every merge conflict.
   */
  #now(kept: Membership): number {
    return kept.ahead === undefined ? 0 : this.clock() + kept.ahead;
  }

  #change(change: (kept: Membership) => Membership): boolean {
    const { membership: kept } = this,
      changed = kept && change(kept);
    if (!changed || changed === kept) return false;
    this.storage.write(changed);
    return true;
  }
}
