// A class on an MQTT broker, which knows nothing of classes. So its pages introduce themselves, as the servers of a
// room do: signaling/client/broker.go. What they say to one another is sealed already (seal.ts).
//
// TOPIC/teacher and TOPIC/student are for all pages of a kind, TOPIC/ID for those of one person. A message is JSON, and
// peer is always its sender:
//
//   ping    who is here? The others answer with joined
//   joined  I am here. Every announceEvery, too
//   left    the broker sends it when the connection of a page has ended
//   signal  as with a signaling server

import { joined } from "../ui/bytes";
import { newWorker, scriptOf } from "../client/program";
import type { Peer } from "./peer";

/** What Signaling uses of a WebSocket. */
export type Socket = Pick<WebSocket, "onclose" | "onmessage" | "send" | "close">;

interface Message {
  type: string;
  peer: Peer;
  payload?: string;
}

/** The first bytes of MQTT's packets. */
const connect = 0x10,
  connected = 0x20,
  publish = 0x30,
  subscribe = 0x82,
  listens = 0x90,
  ping = 0xc0,
  pong = 0xd0;
/** A clean session with a will, a user name and a password. */
const flags = 0x02 | 0x04 | 0x40 | 0x80;
const aliveSeconds = 15;
const announceEvery = 10_000;
const goneAfter = 35_000;
const gatherLeast = 200;
/** The longest packet, in bytes, and the most people of a class. */
const packetMost = 1 << 17;
const peersMost = 1024;

const utf8 = (text: string): number[] => [...new TextEncoder().encode(text)];

/** Returns text with its length before it. */
function field(text: string): number[] {
  const bytes = utf8(text);
  return [bytes.length >> 8, bytes.length & 255, ...bytes];
}

export function packet(first: number, body: number[]): Uint8Array<ArrayBuffer> {
  const length: number[] = [];
  for (let rest = body.length; length.length === 0 || rest > 0; rest >>= 7)
    length.push((rest & 127) | (rest > 127 ? 128 : 0));
  return Uint8Array.from([first, ...length, ...body]);
}

/** Cuts the first packet from a stream. Returns undefined if it has not come whole, and throws if it is too long. */
export function cut(stream: Uint8Array): { first: number; body: Uint8Array; rest: Uint8Array } | undefined {
  let size = 0,
    at = 1;
  for (let shift = 0; ; shift += 7) {
    const byte = stream[at++];
    if (byte === undefined) return undefined;
    size |= (byte & 127) << shift;
    if (size > packetMost || shift > 21) throw new Error("the broker sends a packet that is too long");
    if (byte < 128) break;
  }
  return stream.length < at + size
    ? undefined
    : { first: stream[0]!, body: stream.subarray(at, at + size), rest: stream.subarray(at + size) };
}

const isPeer = (peer: Peer | undefined, kind: string): peer is Peer =>
  peer?.kind === kind &&
  [peer.id, peer.incarnation].every((name) => typeof name === "string" && /^[0-9a-f]{16}$/.test(name));

/** Calls fn at an interval, until the returned function is called. The timer is in a Worker, because Chrome runs
 * those of a hidden page only once a minute, and the broker would end the connection. */
function every(ms: number, fn: () => void): () => void {
  const script = scriptOf(`setInterval(() => postMessage(0), ${ms})`),
    worker = newWorker(script);
  worker.onmessage = fn;
  return () => {
    worker.terminate();
    URL.revokeObjectURL(script);
  };
}

/** Connects to a broker. The result speaks the protocol of the signaling server. */
export function openBroker(address: string, token: string, me: Peer): Socket {
  const url = new URL(address.replace("mqtt+", "")),
    options = new URLSearchParams(url.hash.slice(1));
  const topic = `${options.get("topic") ?? "tabraft"}/${token}`,
    kind = me.kind === "teacher" ? "student" : "teacher";
  const user = decodeURIComponent(url.username),
    password = decodeURIComponent(url.password);
  url.username = url.password = url.hash = "";
  const socket = new WebSocket(url, "mqtt"),
    peers = new Map<string, { peer: Peer; heard: number }>();
  let stream = new Uint8Array(),
    asked = 0,
    welcomed = false,
    gather = 0;

  const say = (to: string, type: string, payload?: string) =>
    socket.send(packet(publish, [...field(`${topic}/${to}`), ...utf8(JSON.stringify({ type, peer: me, payload }))]));
  const tell = (message: object) =>
    broker.onmessage?.call(socket, new MessageEvent("message", { data: JSON.stringify(message) }));
  const welcome = () => {
    if (welcomed) return;
    welcomed = true;
    tell({ type: "welcome", peers: [...peers.values()].map(({ peer }) => peer) });
  };
  const lose = ({ incarnation }: Peer) => {
    const gone = peers.get(incarnation);
    if (gone && peers.delete(incarnation) && welcomed) tell({ type: "left", peer: gone.peer });
  };
  const hear = ({ type, peer, payload }: Partial<Message>) => {
    if (!isPeer(peer, kind)) return;
    if (type === "left") return lose(peer);
    const isNew = !peers.has(peer.incarnation);
    if (isNew && peers.size >= peersMost) return;
    peers.set(peer.incarnation, { peer, heard: performance.now() });
    if (isNew && welcomed) tell({ type: "joined", peer });
    if (type === "ping") say(peer.id, "joined");
    if (type === "signal" && typeof payload === "string") {
      welcome();
      tell({ type, peer, payload });
    }
  };
  const take = (first: number, body: Uint8Array) => {
    if (first === connected && body[1] === 0) {
      socket.send(packet(subscribe, [0, 1, ...field(`${topic}/${me.kind}`), 0, ...field(`${topic}/${me.id}`), 0]));
    } else if (first === connected || (first === listens && (body[2]! | body[3]!) !== 0)) {
      console.warn(
        "tabraft: the MQTT broker refuses this page: the password is wrong, or the user may not read",
        topic,
      );
      socket.close();
    } else if (first === listens) {
      asked = performance.now();
      say(kind, "ping");
      socket.send(packet(ping, []));
    } else if (first === pong) {
      // The others have the question by now. Their answers take as long.
      if (!gather) gather = window.setTimeout(welcome, Math.max(gatherLeast, 2 * (performance.now() - asked)));
      tell({ type: "pong" });
    } else if (first === publish) {
      const text = new TextDecoder().decode(body.subarray(2 + ((body[0]! << 8) | body[1]!)));
      try {
        hear(JSON.parse(text) as Partial<Message>);
      } catch {
        // somebody else uses the topic
      }
    }
  };

  socket.binaryType = "arraybuffer";
  socket.onopen = () => {
    const will = JSON.stringify({ type: "left", peer: me });
    const who = [`tabraft${me.incarnation}`, `${topic}/${kind}`, will, user, password].flatMap(field);
    socket.send(packet(connect, [...field("MQTT"), 4, flags, 0, aliveSeconds, ...who]));
  };
  socket.onmessage = ({ data }) => {
    stream = joined([stream, new Uint8Array(data as ArrayBuffer)]);
    try {
      for (let next = cut(stream); next; next = cut(stream)) {
        stream = next.rest as typeof stream;
        take(next.first, next.body);
      }
    } catch {
      socket.close();
    }
  };
  const endAlive = every(announceEvery, () => {
    if (!asked) return;
    for (const { peer, heard } of peers.values()) if (performance.now() - heard > goneAfter) lose(peer);
    say(kind, "joined");
    socket.send(packet(ping, []));
  });
  socket.onclose = (event) => {
    endAlive();
    clearTimeout(gather);
    broker.onclose?.call(socket, event);
  };
  const broker: Socket = {
    onclose: null,
    onmessage: null,
    send: (text) => {
      const { type, to, payload } = JSON.parse(text as string) as { type: string; to: string; payload?: string };
      if (type === "signal") say(to, type, payload);
      else socket.send(packet(ping, []));
    },
    close: () => {
      endAlive();
      socket.close();
    },
  };
  return broker;
}
