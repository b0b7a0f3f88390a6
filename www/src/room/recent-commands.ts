// The newest commands of users in this tab's log, and what this tab knows about each member's copy of them.

import type { LogEntry, LogWrite, Member, Result, State } from "../client/api";
import { maxCommands, type Mark, type ShownCommand } from "../pictures/ring-commands";
import { isAway, membersOf } from "../ui/labels";

/** The log is searched backward, first in the entries that came with the state, and then in larger parts. */
const firstPart = 8,
  laterParts = 250;
/** The search gives up after this many entries without enough commands. */
const maxSearched = 2000;
/** A longer key or value would fill the tour's card. */
const maxLetters = 40;

type WriteEntry = LogEntry & { write: LogWrite };

/** A write of this tab that has no answer yet. `after` is the log's last index when it was entered. */
export interface WaitingWrite extends Omit<LogWrite, "id"> {
  after: number;
}

type ReadLog = (from: number, to: number) => Promise<LogEntry[]>;

export class RecentCommands {
  readonly waiting = new Set<WaitingWrite>();
  /** The newest commands, oldest first. */
  #commands: WriteEntry[] = [];
  /** The entries up to this index were applied when they were read, so they need not be read again. */
  #settled = 0;
  /** The log's last index when it was last read. */
  #readUpTo = 0;
  #cluster = "";
  #version = "";
  #reading: Promise<void> = Promise.resolve();
  #self = "";
  /** The mark of each member's copy of each command, by markKey. */
  #marks = new Map<string, Mark | undefined>();
  /** For each member that is away: its last report, and the highest index that it can have received before it left. */
  #departures = new Map<string, { report: string; leftAt: number }>();
  /** The first entry that was seen for a waiting write. It may be that of another tab's equal write. */
  #firstEntries = new WeakMap<WaitingWrite, WriteEntry>();

  /** Notes when members leave. It needs all states, also those that a hidden page does not draw. */
  observe({ members }: State): void {
    const highest = Math.max(...members.map(({ lastIndex }) => lastIndex));
    for (const member of members) {
      // Another report shows that the member has been connected since the last state, although no state says so.
      const report = member.ageMs === null ? "none" : `${member.term} ${member.lastIndex}`;
      if (!isAway(member)) this.#departures.delete(member.id);
      else if (this.#departures.get(member.id)?.report !== report)
        this.#departures.set(member.id, { report, leftAt: highest });
    }
  }

  /** Catches up with a state. Several elements may call it with the same state, and the log is read only once. */
  async follow(state: State, read: ReadLog): Promise<void> {
    const version = [state.cluster, state.term, state.lastIndex, state.lastApplied].join(" ");
    if (version !== this.#version && state.role !== "stopped") {
      this.#version = version;
      // Reading fails if the server has just stopped. It then keeps the commands that it had.
      this.#reading = this.#reading.then(() => this.#read(state, read)).catch(() => void (this.#version = ""));
    }
    await this.#reading;
    // A hidden page does not read the log, and cannot catch up once its server has stopped.
    if (state.role === "stopped" && state.lastIndex > this.#readUpTo) this.#forget();
    this.#mark(state);
    for (const write of this.waiting) {
      const entry = this.#firstEntries.get(write) ?? this.#commands.find((entry) => isEntryOf(write, entry));
      if (entry) this.#firstEntries.set(write, entry);
    }
  }

  /**
   * Returns the entry that an answered write had in this tab's log before a new leader replaced it, so that the write
   * was sent again. Returns undefined if this tab has not seen that happen.
   */
  async discardedEntry(
    write: WaitingWrite,
    result: Omit<Result, "value">,
    read: ReadLog,
  ): Promise<LogEntry | undefined> {
    const first = this.#firstEntries.get(write);
    if (!first || first.term === result.term) return undefined;
    // Terms never decrease in a log, so the result's entry also rules out an older one after it.
    const place = Math.min(first.index, result.index);
    const [[successor], [final]] = await Promise.all([read(place, place), read(result.index, result.index)]);
    const isReplaced = successor?.index === place && successor.term > first.term;
    return isReplaced && final?.write?.id === first.write.id ? first : undefined;
  }

  #forget(): void {
    this.#commands = [];
    this.#settled = 0;
    this.#version = "";
  }

  /** Returns the commands to draw beside a member. */
  of(id: string): ShownCommand[] {
    const logged = this.#commands.map((command) => ({
      text: textOf(command.write) ?? command.text,
      mark: this.#marks.get(markKey(id, command)),
    }));
    const waiting = (id === this.#self ? this.#notInLog() : []).map((write): ShownCommand => ({
      text: textOf(write)!,
      mark: "waiting",
    }));
    return [...logged, ...waiting].slice(-maxCommands);
  }

  /** Returns the newest command that is known to be committed, with the term of its entry. */
  newestCommitted(): { text: string; term: number } | undefined {
    const entry = this.#commands.filter((c) => this.#marks.get(markKey(this.#self, c)) === "committed").at(-1);
    return entry && { text: textOf(entry.write) ?? entry.text, term: entry.term };
  }

  async #read(state: State, read: ReadLog): Promise<void> {
    if (state.cluster !== this.#cluster) [this.#cluster, this.#commands, this.#settled] = [state.cluster, [], 0];
    const oldest = Math.max(this.#settled + 1, state.firstIndex, state.lastIndex - maxSearched);
    let found: WriteEntry[] = [];
    for (let to = state.lastIndex, size = firstPart; to >= oldest && found.length < maxCommands; size = laterParts) {
      const from = Math.max(oldest, to - size + 1);
      found = withoutRetries([...(await read(from, to)).filter(isWrite), ...found]);
      to = from - 1;
    }
    // After a gap in what was read, the commands from before it may no longer be among the newest.
    const earlier = oldest === this.#settled + 1 ? this.#commands.filter(({ index }) => index <= this.#settled) : [];
    this.#commands = withoutRetries([...earlier, ...found]).slice(-maxCommands);
    this.#readUpTo = state.lastIndex;
    // If pending commands have pushed out committed ones, a new leader may bring those back into view.
    const isFull = this.#commands.length === maxCommands,
      hasPending = this.#commands.some(({ index }) => index > state.lastApplied);
    this.#settled = isFull && hasPending ? 0 : Math.max(this.#settled, Math.min(state.lastApplied, state.lastIndex));
  }

  #mark(state: State): void {
    const before = this.#marks;
    this.#self = state.id;
    this.#marks = new Map();
    for (const member of membersOf(state)) {
      for (const command of this.#commands) {
        const key = markKey(member.id, command),
          mark = markOf(command, member, state, this.#departures.get(member.id)?.leftAt);
        this.#marks.set(key, combine(before.get(key), mark, { member, command, state }));
      }
    }
  }

  /** Returns the waiting writes that have no entry in this tab's log yet. An entry stands for only one write. */
  #notInLog(): WaitingWrite[] {
    const entries = new Set(this.#commands);
    // Only the newest entries are kept, so the newest writes get them.
    const unmatched = [...this.waiting].reverse().filter((write) => {
      const entry = [...entries].reverse().find((entry) => isEntryOf(write, entry));
      return !entry || !entries.delete(entry);
    });
    return unmatched.reverse();
  }
}

export const recentCommands = new RecentCommands();

function isWrite(entry: LogEntry): entry is WriteEntry {
  return entry.write !== undefined;
}

/** Keeps the first entry of each write. A server knows that another one is a retry only once it has applied it. */
function withoutRetries(entries: readonly WriteEntry[]): WriteEntry[] {
  return entries.filter((entry) => entries.find(({ write }) => write.id === entry.write.id) === entry);
}

function isEntryOf({ op, key, value, after }: WaitingWrite, { index, write }: WriteEntry): boolean {
  const isSameValue = write.valueTruncated ? value.startsWith(write.value) : value === write.value;
  return index > after && write.op === op && write.key === key && isSameValue;
}

/** Words the console's writes. A cas is a condition, because it is committed also if it changes nothing. */
function textOf({ op, key, value, old, valueTruncated, oldTruncated }: Omit<LogWrite, "id">): string | undefined {
  const written = quoted(value, valueTruncated);
  if (op === "put") return `${quoted(key)} = ${written}`;
  if (op === "cas") return `if ${quoted(key)} is ${old === null ? "nothing" : quoted(old, oldTruncated)}: ${written}`;
  return op === "delete" ? `delete ${quoted(key)}` : undefined;
}

/** Shortens a text, and quotes it if it is empty, has invisible parts, or could be confused with other words. */
function quoted(given: string, isTruncated = false): string {
  const letters = [...given],
    text = isTruncated || letters.length > maxLetters ? `${letters.slice(0, maxLetters).join("")}…` : given;
  const isPlain = text !== "" && text !== "nothing" && !/^ | $|["=:\p{C}]/u.test(text);
  return isPlain ? text : JSON.stringify(text).replace(/\p{C}/gu, "�");
}

function markKey(member: string, { index, term }: LogEntry): string {
  return `${member} ${index} ${term}`;
}

/**
 * Returns the mark that a state proves for a member's copy of an entry of this tab's log, or undefined. If the member
 * is away, it may have received the entries up to leftAt after its last report.
 */
function markOf({ index, term }: LogEntry, member: Member, state: State, leftAt = 0): Mark | undefined {
  const isCommitted = index <= state.commitIndex;
  if (member.self) return isCommitted ? "committed" : index <= state.durableIndex ? "stored" : "waiting";
  // A committed index holds the same entry on every server that knows of the commit (section 5.4.3).
  if (isCommitted && index <= member.commitIndex) return "committed";
  const isMatched = index <= (member.matchIndex ?? 0),
    isAuthor = member.role === "leader" && member.term === term,
    leadsSinceCommit = isCommitted && member.id === state.leader; // Leader Completeness
  if (isMatched || isAuthor || leadsSinceCommit) return isCommitted ? "committed" : "stored";
  // The report of a connected server is always a moment late, so only an absent one is said to lack an entry.
  const isAbsent = !member.reachable && member.ageMs !== null && index > leftAt;
  return isAbsent && (member.lastIndex < index || member.term < term) ? "missing" : undefined;
}

/** Combines a new mark with the previous one, so that a server keeps what it was last known to have. */
function combine(
  before: Mark | undefined,
  now: Mark | undefined,
  { member, command, state }: { member: Member; command: LogEntry; state: State },
): Mark | undefined {
  if (before === "committed") return before;
  // In a later term, a leader may have replaced an entry that this tab does not know to be committed.
  const isCommitted = command.index <= state.commitIndex;
  if (before === "stored" && member.term > command.term && !isCommitted) return now;
  // A server that returns lacks a command until it reports otherwise. If it leaves again first, nothing is known.
  if (before === "missing") return now ?? (member.reachable ? before : undefined);
  // The last report of an absent server can be older than its last acknowledgment.
  const isOutdated = now === undefined || (now === "missing" && before === "stored"),
    mark = isOutdated ? before : now;
  return mark === "stored" && isCommitted ? "committed" : mark;
}
