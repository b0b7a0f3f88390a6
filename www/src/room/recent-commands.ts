// The newest commands of users in this tab's log, and what this tab knows about each member's copy of them.

import type { LogEntry, Member, State } from "../client/api";
import { maxCommands, type Mark, type ShownCommand } from "../pictures/ring-commands";
import { membersOf } from "../ui/labels";

/** The commands that users enter, as opposed to sessions and the room's own keys: see raft/kv/describe.go. */
const userCommand = /^(put|cas|delete|append|update|dispatch|lock|unlock) (?!.*\(repeated, no effect\)$)/;
/** The log is searched backward, first in the entries that came with the state, and then in larger parts. */
const firstPart = 8,
  laterParts = 250;
/** The search gives up after this many entries without enough commands. */
const maxSearched = 2000;

/** A write of this tab that has no answer yet. `after` is the log's last index when it was entered. */
export interface WaitingWrite {
  name: string;
  text: string;
  after: number;
}

type ReadLog = (from: number, to: number) => Promise<LogEntry[]>;

export class RecentCommands {
  readonly waiting = new Set<WaitingWrite>();
  /** The newest commands, oldest first. */
  #commands: LogEntry[] = [];
  /** The entries up to this index were committed when they were read, so they need not be read again. */
  #settled = 0;
  #cluster = "";
  #version = "";
  #reading: Promise<void> = Promise.resolve();
  #self = "";
  /** The mark of each member's copy of each command, by markKey. */
  #marks = new Map<string, Mark | undefined>();

  /** Catches up with a state. Several elements may call it with the same state, and the log is read only once. */
  async follow(state: State, read: ReadLog): Promise<void> {
    const version = [state.cluster, state.term, state.lastIndex, state.commitIndex].join(" ");
    if (version !== this.#version && state.role !== "stopped") {
      this.#version = version;
      // Reading fails if the server has just stopped. It then keeps the commands that it had.
      this.#reading = this.#reading.then(() => this.#read(state, read)).catch(() => void (this.#version = ""));
    }
    await this.#reading;
    this.#mark(state);
  }

  /** Returns the commands to draw beside a member. */
  of(id: string): ShownCommand[] {
    const logged = this.#commands.map((command) => ({
      text: shortText(command.text),
      mark: this.#marks.get(markKey(id, command)),
    }));
    const waiting = id === this.#self ? this.#notInLog() : [];
    return [...logged, ...waiting.map(({ text }): ShownCommand => ({ text, mark: "waiting" }))].slice(-maxCommands);
  }

  async #read(state: State, read: ReadLog): Promise<void> {
    if (state.cluster !== this.#cluster) [this.#cluster, this.#commands, this.#settled] = [state.cluster, [], 0];
    const oldest = Math.max(this.#settled + 1, state.firstIndex, state.lastIndex - maxSearched);
    let found: LogEntry[] = [];
    for (let to = state.lastIndex, size = firstPart; to >= oldest && found.length < maxCommands; size = laterParts) {
      const from = Math.max(oldest, to - size + 1);
      found = [...(await read(from, to)).filter(isUserCommand), ...found];
      to = from - 1;
    }
    // After a gap in what was read, the commands from before it may no longer be among the newest.
    const earlier = oldest === this.#settled + 1 ? this.#commands.filter(({ index }) => index <= this.#settled) : [];
    this.#commands = [...earlier, ...found].slice(-maxCommands);
    // If pending commands have pushed out committed ones, a new leader may bring those back into view.
    const isFull = this.#commands.length === maxCommands,
      hasPending = this.#commands.some(({ index }) => index > state.commitIndex);
    this.#settled = isFull && hasPending ? 0 : Math.max(this.#settled, Math.min(state.commitIndex, state.lastIndex));
  }

  #mark(state: State): void {
    const before = this.#marks;
    this.#self = state.id;
    this.#marks = new Map();
    for (const member of membersOf(state)) {
      for (const command of this.#commands) {
        const key = markKey(member.id, command);
        this.#marks.set(key, combine(before.get(key), markOf(command, member, state), member));
      }
    }
  }

  /** Returns the waiting writes that have no entry in this tab's log yet. An entry stands for only one write. */
  #notInLog(): WaitingWrite[] {
    const entries = new Set(this.#commands);
    return [...this.waiting].filter(({ name, text, after }) => {
      const start = bare(name === "put" ? `put ${text}` : text);
      const entry = [...entries].find((entry) => entry.index > after && agree(bare(entry.text), start));
      return !entry || !entries.delete(entry);
    });
  }
}

export const recentCommands = new RecentCommands();

function isUserCommand({ kind, text }: LogEntry): boolean {
  return kind === "command" && userCommand.test(text);
}

/** Words a cas as a condition, because it is committed also if it changes nothing. */
function shortText(text: string): string {
  return text.replace(/^put /, "").replace(/^cas (.+?): (.+?) -> /, "if $1 is $2: ");
}

function markKey(member: string, { index, term }: LogEntry): string {
  return `${member} ${index} ${term}`;
}

/** Removes from a command's text what the log adds to it: quotes and escapes, and all from where it was shortened. */
function bare(text: string): string {
  return text.replace(/….*/s, "").replace(/["\\]/g, "");
}

function agree(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}

/** Returns the mark that a state proves for a member's copy of an entry of this tab's log, or undefined. */
function markOf({ index, term }: LogEntry, member: Member, state: State): Mark | undefined {
  const isCommitted = index <= state.commitIndex;
  if (member.self) return isCommitted ? "committed" : index <= state.durableIndex ? "stored" : "waiting";
  // A committed index holds the same entry on every server that knows of the commit (section 5.4.3).
  if (isCommitted && index <= member.commitIndex) return "committed";
  const isMatched = index <= (member.matchIndex ?? 0),
    isAuthor = member.role === "leader" && member.term === term,
    leadsSinceCommit = isCommitted && member.id === state.leader; // Leader Completeness
  if (isMatched || isAuthor || leadsSinceCommit) return isCommitted ? "committed" : "stored";
  // The report of a connected server is always a moment late, so only an absent one is said to lack an entry.
  const isAbsent = !member.reachable && member.ageMs !== null;
  return isAbsent && (member.lastIndex < index || member.term < term) ? "missing" : undefined;
}

/** Combines a new mark with the previous one, so that a server keeps what it was last known to have. */
function combine(before: Mark | undefined, now: Mark | undefined, { self, reachable }: Member): Mark | undefined {
  if (before === "committed") return before;
  if (now === undefined) return before;
  // The last report of an absent server can be older than its last acknowledgment.
  return now === "missing" && before === "stored" && !self && !reachable ? before : now;
}
