import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";

import { splitPacket, openBroker, packet, type Socket } from "./broker";
import type { Peer } from "./peer";

/** A message that a page received. */
interface Received {
  type: string;
  peers?: Peer[];
  peer?: Peer;
  payload?: string;
  text?: string;
}

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** A stub for the Worker that runs a connection's timer. These tests end before the timer would fire. */
Object.assign(globalThis, {
  Worker: class {
    terminate(): void {}
  },
});

/** Replaces the browser's WebSocket with a connection to a minimal in-memory MQTT broker. */
class BrokerSocket {
  static all = new Set<BrokerSocket>();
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

  /** Splits a packet's body into its length-prefixed fields, skipping `behind` bytes after each field. */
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
      const [, topic, will, ...login] = BrokerSocket.fields(body.subarray(10));
      const needsLogin = this.url.hostname !== "open.example";
      assert.equal(body[7]! & 0xc0, needsLogin ? 0xc0 : 0, "the flags for a user name and a password");
      assert.deepEqual(login.map(text), needsLogin ? ["mia", "p@ss"] : []);
      this.#will = [topic!, will!];
      this.answer(0x20, [0, this.url.hostname === "other-password.example" ? 5 : 0]);
    } else if (first === 0x82) {
      this.#topics = BrokerSocket.fields(body.subarray(2), 1).map(text);
      BrokerSocket.all.add(this);
      this.answer(0x90, [0, 1, 0, 0]);
    } else if (first === 0x30 && this.url.hostname !== "read-only.example") BrokerSocket.pass(body);
    else if (first === 0xc0) this.answer(0xd0, []);
  }

  answer(first: number, body: number[]): void {
    const whole = packet(first, body);
    for (const part of [whole.slice(0, 1), whole.slice(1)])
      queueMicrotask(() => this.onmessage?.({ data: part.buffer })); // packets may be fragmented
  }

  static pass(body: Uint8Array): void {
    const end = 2 + ((body[0]! << 8) | body[1]!),
      topic = text(body.subarray(2, end));
    BrokerSocket.passed += `${topic} `;
    for (const socket of BrokerSocket.all) if (socket.#topics.includes(topic)) socket.answer(0x30, [...body]);
  }

  close(): void {
    if (!BrokerSocket.all.delete(this)) return;
    const [topic, will] = this.#will;
    BrokerSocket.pass(Uint8Array.from([0, topic!.length, ...topic!, ...will!]));
    queueMicrotask(() => this.onclose?.({}));
  }
}

/** Connects a class page. `next` resolves to the next message that it receives. */
function open(me: Peer, host = "mia:p%40ss@broker.example"): { socket: Socket; next: () => Promise<Received> } {
  const socket = openBroker(`mqtt+wss://${host}/mqtt#topic=school`, "token", me);
  const inbox: Received[] = [];
  let wake = () => undefined as void;
  socket.onmessage = ({ data }) => {
    const message = JSON.parse(data as string) as Received;
    if (message.type !== "pong") inbox.push(message);
    wake();
  };
  const next = async () => {
    while (inbox.length === 0)
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    return inbox.shift()!;
  };
  return { socket, next };
}

const person = (number: number, kind: "teacher" | "student"): Peer => {
  const name = number.toString(16).padStart(16, "0");
  return { id: name, incarnation: name, kind };
};

test("a broker introduces students to their teacher, and not to one another", async () => {
  Object.assign(globalThis, { WebSocket: BrokerSocket, window: globalThis });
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
  assert.deepEqual(await atMia.next(), { type: "left", peer: teacher }); // Mia gets no "left" message for Tom
  atMia.socket.close();
  assert.match(BrokerSocket.passed, /^(school\/token\/\w+ )+$/);
});

test("a broker that needs no login gets neither a user name nor a password", async () => {
  Object.assign(globalThis, { WebSocket: BrokerSocket, window: globalThis });
  const atTeacher = open(person(1, "teacher"), "open.example");
  assert.deepEqual(await atTeacher.next(), { type: "welcome", peers: [] });
  atTeacher.socket.close();
});

test("a page learns that the broker refuses its password, or drops its messages", async (t) => {
  Object.assign(globalThis, { WebSocket: BrokerSocket, window: globalThis });
  t.mock.timers.enable({ apis: ["setTimeout"] });
  for (const [host, reason] of [
    ["other-password.example", /refuses the user name or the password/],
    ["read-only.example", /does not pass on what this user writes to the topic school/],
  ] as const) {
    const page = open(person(1, "teacher"), `mia:p%40ss@${host}`);
    await settle();
    t.mock.timers.tick(5000);
    const { type, text } = await page.next();
    assert.equal(type, "error");
    assert.match(text!, reason);
  }
});

test("splitPacket handles every length encoding, and rejects oversized packets", () => {
  for (const size of [0, 127, 128, 70_000])
    assert.equal(splitPacket(packet(0x30, Array<number>(size).fill(1)))?.body.length, size);
  assert.equal(splitPacket(Uint8Array.of(0x30, 5, 1)), undefined);
  assert.throws(() => splitPacket(Uint8Array.of(0x30, 0xff, 0xff, 0xff, 0x7f)), /too long/);
});
