// The teacher's side of a class in a page: its register, its connection, and where it is kept. Elements
// show it, and call it when the teacher presses something.

import { Emitter } from "../ui/emitter";
import { unpack } from "../learn/link";
import type { Story } from "../pictures/story";
import { signalAddress } from "../ui/site";
import { nameOnBoard, peopleOf, type Person } from "./board";
import { word } from "./facts";
import { keepClass } from "./files";
import { Register, type KeptClass } from "./register";
import { newIncarnation } from "./peer";
import { codeOf, idOf, keysOf, Letters, roomOf, readKey, sender } from "./seal";
import { Signaling } from "./signaling";

/** A change is kept after this many milliseconds. */
const keepAfter = 1000;
/** How often the next people may load the lab, in milliseconds. */
const loadEvery = 2000;
/** The largest run that a student may send, as text, and its most events. */
const runMost = 2 << 20;
const eventsMost = 20_000;
/** So many people are asked for a run. They have this many milliseconds to answer. */
const askedMost = 3;
const runWithin = 5000;

export class Classroom {
  readonly code: string;
  readonly publicKey: Uint8Array;
  /** Something has changed that the page shows. */
  readonly changed = new Emitter();
  /** False while there is no connection to the signaling server. */
  connected = false;
  /** False if the browser does not keep the class. */
  safe = true;
  #register: Register;
  #secret: Uint8Array;
  #signaling: Signaling;
  #letters = new Map<string, { key: string; letters: Letters }>();
  /** When this page was connected last. */
  #opened = Date.now();
  #keeping = 0;
  #ended = false;
  #wanted: { rule: string; show(story: Story | undefined): void } | undefined;

  constructor(kept: KeptClass) {
    this.#register = new Register(kept);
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
          this.connected = true;
          this.#opened = Date.now();
          this.changed.emit();
        },
        joined: () => undefined, // whoever comes tells everything at once
        left: (peer) => {
          this.#register.left(peer, Date.now());
          if (!this.#register.present.has(peer.id)) this.#letters.delete(peer.id);
          this.#change();
        },
        signal: ({ id, incarnation }, payload) => this.#hear(id, incarnation, payload),
        lost: () => {
          this.connected = false;
          this.#register.lost(Date.now());
          this.changed.emit();
        },
      },
    );
    setInterval(() => {
      for (const id of this.#register.nextToLoad(Date.now())) this.#write(id);
    }, loadEvery);
    addEventListener("pagehide", () => this.#keep());
    this.#keep();
  }

  get kept(): KeptClass {
    return this.#register.kept;
  }

  /** Ends this page's part in the class. */
  end(): void {
    this.#keep();
    this.#ended = true;
    this.#signaling.end();
  }

  get people(): Person[] {
    return peopleOf(this.#register, this.#register.present, Date.now(), this.#opened);
  }
  /** The names of those who were removed, by id. */
  get removed(): { id: string; name: string }[] {
    return Object.entries(this.#register.people)
      .filter(([, facts]) => word(facts, ".out") === "yes")
      .map(([id, facts]) => ({ id, name: word(facts, "name") }));
  }

  /** Returns what was said to everybody on a subject: see teacherSays in member.ts. */
  said(subject: string): string {
    return word(this.#register.said, subject);
  }

  say(subject: string, what: string): void {
    this.#register.say(subject, what, Date.now());
    this.#tellAll();
  }

  rename(id: string, name: string): void {
    this.#register.rename(id, name, Date.now());
    this.#tellAll(true);
  }

  unite(id: string, other: string): void {
    this.#register.unite(id, other, Date.now());
    this.#tellAll(true);
  }

  remove(id: string, out: boolean): void {
    this.#register.remove(id, out, Date.now());
    this.#tellAll();
  }

  /** Adds what a file knows of this class. */
  add(kept: KeptClass): void {
    this.#register.add(kept);
    this.#tellAll(true);
  }

  /** Asks people who broke a rule for such a run. show gets undefined if nobody has one. */
  wantRun(rule: string, show: (story: Story | undefined) => void): void {
    const wanted = (this.#wanted = { rule, show });
    const present = this.people
      .filter((one) => one.broken.includes(rule) && this.#register.present.has(one.id))
      .slice(0, askedMost);
    for (const { id } of present) this.#send(id, { ...this.#register.answer(id, Date.now()), want: rule }, "run");
    setTimeout(
      () => {
        if (this.#wanted !== wanted) return;
        this.#wanted = undefined;
        show(undefined);
      },
      present.length > 0 ? runWithin : 0,
    );
  }

  #hear(id: string, incarnation: string, payload: Uint8Array): void {
    if (payload.length === 1) {
      // somebody has typed the code
      this.#signaling.send(id, () => this.publicKey, "key");
      return;
    }
    const { publicKey, sealed } = sender(payload),
      key = publicKey.join();
    if (idOf(publicKey) !== id) return;
    let known = this.#letters.get(id);
    if (known?.key !== key) this.#letters.set(id, (known = { key, letters: new Letters(this.#secret, publicKey) }));
    const letter = known.letters.open(sealed);
    const run = (letter as { run?: { rule: unknown; story: unknown } } | undefined)?.run;
    if (run) {
      void this.#showRun(run.rule, run.story);
      return;
    }
    const answer = this.#register.hear({ id, incarnation }, letter, Date.now());
    if (!answer) return;
    this.#send(id, answer, "answer");
    this.#change();
  }

  async #showRun(rule: unknown, packed: unknown): Promise<void> {
    const wanted = this.#wanted;
    if (!wanted || wanted.rule !== rule || typeof packed !== "string") return;
    const story = await unpack(packed, runMost)
      .then((text) => JSON.parse(text) as Story)
      .catch(() => undefined);
    if (
      this.#wanted !== wanted ||
      !Array.isArray(story?.events) ||
      !Array.isArray(story.servers) ||
      story.events.length > eventsMost ||
      story.servers.length > 9
    )
      return;
    this.#wanted = undefined;
    wanted.show(story);
  }

  #send(id: string, letter: object, about = ""): void {
    const letters = this.#letters.get(id)?.letters;
    if (!letters) return;
    const called = () => this.said("go").startsWith("room ") && { called: nameOnBoard(this.#register, id) };
    this.#signaling.send(id, () => letters.seal({ ...letter, ...called() }), about);
  }

  #write(id: string, whole = false): void {
    this.#send(id, this.#register.answer(id, Date.now(), whole ? {} : undefined));
  }

  #tellAll(whole = false): void {
    for (const id of this.#register.present) this.#write(id, whole);
    this.#change();
  }

  #change(): void {
    this.#keeping ||= window.setTimeout(() => this.#keep(), keepAfter);
    this.changed.emit();
  }

  #keep(): void {
    if (this.#ended) return;
    clearTimeout(this.#keeping);
    this.#keeping = 0;
    this.safe = keepClass(this.kept, this.code);
  }
}
