// The teacher's model of a class: it connects the roster to the signaling server and to the browser's storage.

import { Emitter } from "../../ui/emitter";
import { unpack } from "../../simulator/link";
import type { Timeline } from "../../pictures/timeline";
import { signalAddress } from "../../ui/site";
import { nameOnBoard, studentsOf, type RefusedPage, type Student } from "../model/board";
import { getValue, readFacts } from "../model/facts";
import { nameOf } from "../model/labels";
import { quizzesOf } from "../model/marks";
import { studentKeys, type StudentMessage } from "../model/member";
import { deleteClass, isDeleted, onStored, storeClass, storedClass } from "./storage";
import { Roster } from "../model/roster";
import { rowOf } from "../model/stored-class";
import { newIncarnation } from "../net/peer";
import { mismatchOf, protocol } from "../model/protocol";
import { codeOf, idOf, keysOf, Cipher, roomOf, readKey, splitSender } from "../net/crypto";
import { Signaling } from "../net/signaling";
import type { StoredClass } from "../model/state";
import type { Facts } from "../../membership/state";

/** How long changes are batched before they are stored, in milliseconds. */
const saveDelay = 1000;
/** The interval at which the next group of students is told to preload the lab, in milliseconds. */
const preloadInterval = 2000;
/**
 * Limits on the timeline of a failed test that a student's page sends: the length of its JSON, and the number of
 * events.
 */
const maxRunLength = 2 << 20;
const maxRunEvents = 20_000;
/** How many students are asked for a failed test run, and how many milliseconds they have to reply. */
const maxRunRequests = 3;
const runTimeout = 5000;

const unreachable = "The signaling server is unreachable. Students can keep working while this page reconnects.";

export class Classroom {
  readonly code: string;
  readonly publicKey: Uint8Array;
  /** Fires when the page needs a redraw. */
  readonly changed = new Emitter();
  /** Fires when another tab has deleted the class. This object has then disconnected, and stores nothing more. */
  readonly deleted = new Emitter();
  /** Describes a failed or lost connection to the signaling server, until the next one succeeds. */
  connectionProblem = "";
  /** False once the browser has failed to store the class. It may not write localStorage again until it restarts. */
  isStored = true;
  #roster: Roster;
  #secret: Uint8Array;
  #signaling: Signaling;
  #ciphers = new Map<string, { key: string; cipher: Cipher }>();
  /** The connected pages whose protocol is refused, by the id and the incarnation. */
  #refused = new Map<string, RefusedPage>();
  /** When this page last connected. */
  #connectedAt = Date.now();
  #saveTimer = 0;
  #ended = false;
  #runRequest: { rule: string; show(timeline: Timeline | undefined): void } | undefined;

  constructor(kept: StoredClass) {
    this.#roster = new Roster(kept);
    this.#secret = readKey(kept.secret)!;
    this.publicKey = keysOf(this.#secret).publicKey;
    this.code = codeOf(this.publicKey);
    const { token, teacher } = roomOf(this.code);
    this.#signaling = new Signaling(
      signalAddress(),
      token,
      { id: teacher, incarnation: newIncarnation(), kind: "teacher" },
      {
        welcome: () => {
          this.connectionProblem = "";
          this.#connectedAt = Date.now();
          this.refresh();
        },
        joined: () => undefined, // a page that joins sends its full state without being asked
        left: (peer) => {
          this.#roster.left(peer, Date.now());
          this.#refused.delete(`${peer.id} ${peer.incarnation}`);
          if (!this.#roster.present.has(peer.id)) this.#ciphers.delete(peer.id);
          this.#change();
        },
        signal: ({ id, incarnation }, payload) => this.#receive(id, incarnation, payload),
        lost: (refusal) => {
          this.connectionProblem = refusal || unreachable;
          this.#roster.lost(Date.now());
          this.#refused.clear();
          this.changed.emit();
        },
      },
    );
    setInterval(() => {
      for (const id of this.#roster.nextToLoad(Date.now())) this.#sendState(id);
    }, preloadInterval);
    addEventListener("pagehide", () => this.#save());
    onStored(this.code, () => this.refresh());
    this.#save();
  }

  /**
   * Merges what the teacher's other tabs have stored. A tab that was frozen may have missed their events, so each
   * command and each export begins with this.
   */
  refresh(): void {
    this.#followDeletion();
    const stored = storedClass(this.code);
    if (stored) this.#roster.add(stored);
    this.changed.emit();
  }

  /** A copy of the class, for the browser's storage or a file. */
  get stored(): StoredClass {
    this.refresh();
    return this.#roster.storedAt(Date.now());
  }

  /** All that is broadcast to the students. */
  get said(): Facts {
    return this.#roster.said;
  }

  /** The start times of all quizzes, oldest first. */
  get quizzes(): string[] {
    return quizzesOf(this.#roster);
  }

  /** See Roster.isRefusing. */
  get isRefusing(): boolean {
    return this.#roster.isRefusing;
  }

  /** The students' pages that are too old or too new for this one. */
  get refused(): RefusedPage[] {
    return [...this.#refused.values()];
  }

  /** Stores the class and disconnects. */
  end(): void {
    this.#save();
    this.#ended = true;
    this.#signaling.end();
  }

  get people(): Student[] {
    return studentsOf(this.#roster, this.#roster.present, Date.now(), this.#connectedAt);
  }
  /** The students whom the teacher has removed. */
  get removed(): { id: string; name: string }[] {
    const { people } = this.#roster;
    return Object.entries(people)
      .filter(([id, facts]) => getValue(facts, ".out") === "yes" && rowOf(people, id) === id)
      .map(([id, facts]) => ({ id, name: getValue(facts, "name") }));
  }

  /** Returns the current value of a key that is broadcast to all students: see teacherKeys in member.ts. */
  broadcastValue(key: string): string {
    return getValue(this.#roster.said, key);
  }

  broadcast(key: string, what: string): void {
    this.#command(() => this.#roster.broadcast(key, what, Date.now()));
  }

  rename(id: string, name: string): void {
    this.#command(() => this.#roster.rename(id, name, Date.now()), true);
  }

  mergeRows(id: string, other: string): void {
    this.#command(() => this.#roster.mergeRows(id, other, Date.now()));
  }

  separate(id: string): void {
    this.#command(() => this.#roster.separate(id, Date.now()));
  }

  remove(id: string, out: boolean): void {
    this.#command(() => this.#roster.remove(id, out, Date.now()));
  }

  /** Merges a saved copy of the class into the open class. */
  add(kept: StoredClass): void {
    this.#command(() => this.#roster.add(kept), true);
  }

  /**
   * Asks the students whose Raft violates a rule for a test run that shows the violation. `show` is called with the
   * run, or with undefined if no student replies.
   */
  requestRun(rule: string, show: (timeline: Timeline | undefined) => void): void {
    const wanted = (this.#runRequest = { rule, show });
    const present = this.people
      .filter((one) => one.broken.includes(rule) && this.#roster.present.has(one.id))
      .slice(0, maxRunRequests);
    for (const { id } of present) this.#send(id, { ...this.#roster.messageFor(id, Date.now()), want: rule }, "run");
    setTimeout(
      () => {
        if (this.#runRequest !== wanted) return;
        this.#runRequest = undefined;
        show(undefined);
      },
      present.length > 0 ? runTimeout : 0,
    );
  }

  /** Ignores any reply to the last requestRun. */
  cancelRunRequest(): void {
    this.#runRequest = undefined;
  }

  #receive(id: string, incarnation: string, payload: Uint8Array): void {
    if (payload.length === 1) {
      // A one-byte message is a request for the public key, from /join/.
      this.#signaling.send(id, () => this.publicKey, "key");
      return;
    }
    const { publicKey, ciphertext } = splitSender(payload),
      key = publicKey.join();
    if (idOf(publicKey) !== id) return;
    let known = this.#ciphers.get(id);
    if (known?.key !== key) this.#ciphers.set(id, (known = { key, cipher: new Cipher(this.#secret, publicKey) }));
    const message = known.cipher.decrypt(ciphertext);
    const run = (message as { run?: { rule: unknown; story: unknown } } | undefined)?.run;
    if (run) {
      void this.#showRun(run.rule, run.story);
      return;
    }
    const mismatch = mismatchOf(message);
    if (mismatch) {
      const name = nameOf(id, readFacts((message as Partial<StudentMessage>).told, studentKeys));
      this.#refused.set(`${id} ${incarnation}`, { name, mismatch });
      this.#send(id, { protocol }, "refusal");
      this.changed.emit();
      return;
    }
    const answer = this.#roster.receive({ id, incarnation }, message, Date.now());
    if (!answer) return;
    if (answer.gotAbsent) this.#save(); // the sender forgets that work once it is confirmed
    this.#send(id, answer, answer.gotAbsent ? "absent" : "answer");
    this.#change();
  }

  async #showRun(rule: unknown, packed: unknown): Promise<void> {
    const wanted = this.#runRequest;
    if (!wanted || wanted.rule !== rule || typeof packed !== "string") return;
    const timeline = await unpack(packed, maxRunLength)
      .then((text) => JSON.parse(text) as Timeline)
      .catch(() => undefined);
    if (
      this.#runRequest !== wanted ||
      !Array.isArray(timeline?.events) ||
      !Array.isArray(timeline.servers) ||
      timeline.events.length > maxRunEvents ||
      timeline.servers.length > 9
    )
      return;
    this.#runRequest = undefined;
    wanted.show(timeline);
  }

  #send(id: string, message: object, about = ""): void {
    const cipher = this.#ciphers.get(id)?.cipher;
    if (!cipher) return;
    const called = () => this.broadcastValue("go").startsWith("room ") && { called: nameOnBoard(this.#roster, id) };
    this.#signaling.send(id, () => cipher.encrypt({ ...message, ...called() }), about);
  }

  #sendState(id: string, whole = false): void {
    this.#send(id, this.#roster.messageFor(id, Date.now(), whole ? {} : undefined));
  }

  /** Makes a change of the teacher's, and tells the other tabs and the students. `whole` sends each their own facts. */
  #command(change: () => void, whole = false): void {
    this.refresh();
    change();
    this.#save();
    for (const id of this.#roster.present) this.#sendState(id, whole);
    this.changed.emit();
  }

  #change(): void {
    this.#saveTimer ||= window.setTimeout(() => this.#save(), saveDelay);
    this.changed.emit();
  }

  #followDeletion(): void {
    if (this.#ended || !isDeleted(this.code)) return;
    this.#ended = true;
    this.#signaling.end();
    deleteClass(this.code); // this tab may have stored the class again before it learned of the deletion
    this.deleted.emit();
  }

  #save(): void {
    this.#followDeletion();
    if (this.#ended) return;
    clearTimeout(this.#saveTimer);
    this.#saveTimer = 0;
    void storeClass(this.#roster.storedAt(Date.now()), this.code).then((isStored) => {
      if (isStored || !this.isStored) return;
      this.isStored = false;
      this.changed.emit();
    });
  }
}
