import assert from "node:assert/strict";
import { test } from "node:test";

import { splitPacket, openBroker, packet, type Socket } from "./broker";
import type { Peer } from "./peer";

/** What a page was told. */
interface Told {
  type: string;
  peers?: Peer[];
  peer?: Peer;
  payload?: string;
}

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** The Worker with a connection's timer. These tests end before it would fire. */
Object.assign(globalThis, {
  Worker: class {
    terminate(): void {}
  },
});

/** A small MQTT broker in place of the browser's WebSocket. */
class Line {
  static all = new Set<Line>();
  static passed = "";
  binaryType = "";
  onopen: (() => void) | undefined;
  onmessage: ((event: { data: ArrayBuffer }) => void) | undefined;
  onclose: ((event: object) => void) | undefined;
  #topics: string[] = [];
  #will: Uint8Array[] = [];

  constructor(
    readonly url: URL,
    readonly protocol: string,
  ) {
    queueMicrotask(() => this.onopen?.());
  }

  /** Cuts fields with their lengths. */
  static fields(body: Uint8Array, behind = 0): Uint8Array[] {
    const found: Uint8Array[] = [];
    for (let at = 0; at < body.length;) {
      const end = at + 2 + ((body[at]! << 8) | body[at + 1]!);
      found.push(body.subarray(at + 2, end));
      at = end + behind;
    }
    return found;
  }

  send(sent: Uint8Array): void {
    const { first, body } = splitPacket(sent)!;
    if (first === 0x10) {
      const [, topic, will, user, password] = Line.fields(body.subarray(10));
      assert.deepEqual([text(user!), text(password!)], ["mia", "p@ss"]);
      this.#will = [topic!, will!];
      this.answer(0x20, [0, 0]);
    } else if (first === 0x82) {
      this.#topics = Line.fields(body.subarray(2), 1).map(text);
      Line.all.add(this);
      this.answer(0x90, [0, 1, 0, 0]);
    } else if (first === 0x30) Line.pass(body);
    else if (first === 0xc0) this.answer(0xd0, []);
  }

  answer(first: number, body: number[]): void {
    const whole = packet(first, body);
    for (const part of [whole.slice(0, 1), whole.slice(1)])
      queueMicrotask(() => this.onmessage?.({ data: part.buffer })); // packets may come in pieces
  }

  static pass(body: Uint8Array): void {
    const end = 2 + ((body[0]! << 8) | body[1]!),
      topic = text(body.subarray(2, end));
    Line.passed += `${topic} `;
    for (const line of Line.all) if (line.#topics.includes(topic)) line.answer(0x30, [...body]);
  }

  close(): void {
    if (!Line.all.delete(this)) return;
    const [topic, will] = this.#will;
    Line.pass(Uint8Array.from([0, topic!.length, ...topic!, ...will!]));
    queueMicrotask(() => this.onclose?.({}));
  }
}

/** A page of a class, and the promise of the next thing that it is told. */
function open(me: Peer): { socket: Socket; next: () => Promise<Told> } {
  const socket = openBroker("mqtt+wss://mia:p%40ss@broker.example/mqtt#topic=school", "token", me);
  const told: Told[] = [];
  let wake = () => undefined as void;
  socket.onmessage = ({ data }) => {
    const message = JSON.parse(data as string) as Told;
    if (message.type !== "pong") told.push(message);
    wake();
  };
  const next = async () => {
    while (told.length === 0)
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    return told.shift()!;
  };
  return { socket, next };
}

const person = (number: number, kind: "teacher" | "student"): Peer => {
  const name = number.toString(16).padStart(16, "0");
  return { id: name, incarnation: name, kind };
};

test("a broker introduces students to their teacher, and not to one another", async () => {
  Object.assign(globalThis, { WebSocket: Line, window: globalThis });
  const teacher = person(1, "teacher"),
    mia = person(2, "student"),
    tom = person(3, "student");
  const atTeacher = open(teacher);
  assert.deepEqual(await atTeacher.next(), { type: "welcome", peers: [] });
  const atMia = open(mia);
  assert.deepEqual(await atMia.next(), { type: "welcome", peers: [teacher] });
  assert.deepEqual(await atTeacher.next(), { type: "joined", peer: mia });
  const atTom = open(tom);
  assert.deepEqual(await atTom.next(), { type: "welcome", peers: [teacher] });
  assert.deepEqual(await atTeacher.next(), { type: "joined", peer: tom });
  atMia.socket.send(JSON.stringify({ type: "signal", to: teacher.id, payload: "c2VhbGVk" }));
  assert.deepEqual(await atTeacher.next(), { type: "signal", peer: mia, payload: "c2VhbGVk" });
  atTom.socket.close();
  assert.deepEqual(await atTeacher.next(), { type: "left", peer: tom });
  atTeacher.socket.close();
  assert.deepEqual(await atMia.next(), { type: "left", peer: teacher }); // the first thing that Mia is told since the welcome
  atMia.socket.close();
  assert.match(Line.passed, /^(school\/token\/\w+ )+$/);
});

test("packets have limits", () => {
  for (const size of [0, 127, 128, 70_000])
    assert.equal(splitPacket(packet(0x30, Array<number>(size).fill(1)))?.body.length, size);
  assert.equal(splitPacket(Uint8Array.of(0x30, 5, 1)), undefined);
  assert.throws(() => splitPacket(Uint8Array.of(0x30, 0xff, 0xff, 0xff, 0x7f)), /too long/);
});
