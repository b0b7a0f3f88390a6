// Connects a class through an MQTT broker instead of the signaling server. A broker does not track peers, so pages
// announce themselves, as in signaling/client/broker.go. Payloads are already encrypted (crypto.ts).
//
// The topics TOPIC/teacher and TOPIC/student reach all pages of that kind, and TOPIC/ID reaches the pages of one
// person. Each message is JSON, names its sender in the field `peer`, and has one of these types:
//
//   echo    goes to the sender's own topic, because MQTT does not report a message that the broker drops
//   ping    asks the other pages to reply with joined
//   joined  announces the sender; it is repeated every announceEvery
//   left    is the sender's last will, which the broker publishes when its connection ends
//   signal  carries a payload, as with the signaling server

import { joined } from "../../ui/bytes";
import { newWorker, scriptOf } from "../../platform/program";
import type { Peer } from "./peer";

/** The part of a WebSocket that Signaling uses. */
export type Socket = Pick<WebSocket, "onclose" | "onmessage" | "send" | "close">;

interface Message {
  type: string;
  peer: Peer;
  payload?: string;
}

/** The first byte of each MQTT packet type. */
const connect = 0x10,
  connack = 0x20,
  publish = 0x30,
  subscribe = 0x82,
  suback = 0x90,
  ping = 0xc0,
  pong = 0xd0;
/** The flags of CONNECT: a clean session with a will, and a user name with a password. */
const cleanWithWill = 0x02 | 0x04,
  withLogin = 0x40 | 0x80;
const keepAliveSeconds = 15;
const announceEvery = 10_000;
const goneAfter = 35_000;
const minDiscoveryTime = 200;
const echoTimeout = 5000;
/** The maximum packet size, in bytes. */
const maxPacketSize = 1 << 17;
const maxPeers = 1024;

const utf8 = (text: string): number[] => [...new TextEncoder().encode(text)];

/** Encodes a length-prefixed MQTT string. */
function encodeString(text: string): number[] {
  const bytes = utf8(text);
  return [bytes.length >> 8, bytes.length & 255, ...bytes];
}

export function packet(first: number, body: number[]): Uint8Array<ArrayBuffer> {
  const length: number[] = [];
  for (let rest = body.length; length.length === 0 || rest > 0; rest >>= 7)
    length.push((rest & 127) | (rest > 127 ? 128 : 0));
  return Uint8Array.from([first, ...length, ...body]);
}

/**
 * Splits the first packet off a stream. Returns undefined if the packet is incomplete, and throws if it is too long.
 */
export function splitPacket(stream: Uint8Array): { first: number; body: Uint8Array; rest: Uint8Array } | undefined {
  let size = 0,
    at = 1;
  for (let shift = 0; ; shift += 7) {
    const byte = stream[at++];
    if (byte === undefined) return undefined;
    size |= (byte & 127) << shift;
    if (size > maxPacketSize || shift > 21) throw new Error("the broker sends a packet that is too long");
    if (byte < 128) break;
  }
  return stream.length < at + size
    ? undefined
    : { first: stream[0]!, body: stream.subarray(at, at + size), rest: stream.subarray(at + size) };
}

const isPeer = (peer: Peer | undefined, kind: string): peer is Peer =>
  peer?.kind === kind &&
  [peer.id, peer.incarnation].every((name) => typeof name === "string" && /^[0-9a-f]{16}$/.test(name));

/** Calls fn at an interval until the returned function is called. The timer runs in a Worker, because Chrome throttles
 * a hidden page's timers to once a minute, and the broker would drop the connection. */
function workerInterval(ms: number, fn: () => void): () => void {
  const script = scriptOf(`setInterval(() => postMessage(0), ${ms})`),
    worker = newWorker(script);
  worker.onmessage = fn;
  return () => {
    worker.terminate();
    URL.revokeObjectURL(script);
  };
}

/** Connects to a broker, and returns a socket that emulates the signaling server's protocol. */
export function openBroker(address: string, token: string, me: Peer): Socket {
  const url = new URL(address.replace("mqtt+", "")),
    options = new URLSearchParams(url.hash.slice(1));
  const prefix = options.get("topic") ?? "tabraft",
    topic = `${prefix}/${token}`,
    kind = me.kind === "teacher" ? "student" : "teacher";
  // Some brokers that need no login refuse an empty one.
  const login = url.username || url.password ? [url.username, url.password].map(decodeURIComponent) : [];
  url.username = url.password = url.hash = "";
  const socket = new WebSocket(url, "mqtt"),
    peers = new Map<string, { peer: Peer; heard: number }>();
  let stream = new Uint8Array(),
    asked = 0,
    welcomed = false,
    gather = 0;

  const publishTo = (to: string, type: string, payload?: string) =>
    socket.send(
      packet(publish, [...encodeString(`${topic}/${to}`), ...utf8(JSON.stringify({ type, peer: me, payload }))]),
    );
  const emit = (message: object) =>
    broker.onmessage?.call(socket, new MessageEvent("message", { data: JSON.stringify(message) }));
  const welcome = () => {
    if (welcomed) return;
    welcomed = true;
    emit({ type: "welcome", peers: [...peers.values()].map(({ peer }) => peer) });
  };
  const removePeer = ({ incarnation }: Peer) => {
    const gone = peers.get(incarnation);
    if (gone && peers.delete(incarnation) && welcomed) emit({ type: "left", peer: gone.peer });
  };
  const refuse = (text: string) => {
    emit({ type: "error", code: "broker", text });
    socket.close();
  };
  const onMessage = ({ type, peer, payload }: Partial<Message>) => {
    if (type === "echo" && peer?.incarnation === me.incarnation) {
      // The broker passes messages on in order, so the other pages have our "ping". Wait two more round trips for their
      // replies.
      clearTimeout(gather);
      gather = window.setTimeout(welcome, Math.max(minDiscoveryTime, 2 * (performance.now() - asked)));
    }
    if (!isPeer(peer, kind)) return;
    if (type === "left") return removePeer(peer);
    const isNew = !peers.has(peer.incarnation);
    if (isNew && peers.size >= maxPeers) return;
    peers.set(peer.incarnation, { peer, heard: performance.now() });
    if (isNew && welcomed) emit({ type: "joined", peer });
    if (type === "ping") publishTo(peer.id, "joined");
    if (type === "signal" && typeof payload === "string") {
      welcome();
      emit({ type, peer, payload });
    }
  };
  const onPacket = (first: number, body: Uint8Array) => {
    if (first === connack && body[1] === 0) {
      socket.send(
        packet(subscribe, [0, 1, ...encodeString(`${topic}/${me.kind}`), 0, ...encodeString(`${topic}/${me.id}`), 0]),
      );
    } else if (first === connack) {
      const isLogin = body[1] === 4 || body[1] === 5;
      refuse(`the broker refuses ${isLogin ? "the user name or the password" : `the connection (code ${body[1]})`}`);
    } else if (first === suback && (body[2]! | body[3]!) !== 0) {
      refuse(`the broker does not let this user read the topic ${prefix}`);
    } else if (first === suback) {
      asked = performance.now();
      publishTo(kind, "ping");
      publishTo(me.id, "echo");
      const dropsMessages = `the broker does not pass on what this user writes to the topic ${prefix}`;
      gather = window.setTimeout(() => refuse(dropsMessages), echoTimeout);
    } else if (first === pong) {
      emit({ type: "pong" });
    } else if (first === publish) {
      const text = new TextDecoder().decode(body.subarray(2 + ((body[0]! << 8) | body[1]!)));
      try {
        onMessage(JSON.parse(text) as Partial<Message>);
      } catch {
        // Ignore a message that is not ours: another application may publish on this topic.
      }
    }
  };

  socket.binaryType = "arraybuffer";
  socket.onopen = () => {
    const will = JSON.stringify({ type: "left", peer: me });
    const who = [`tabraft${me.incarnation}`, `${topic}/${kind}`, will, ...login].flatMap(encodeString);
    const flags = login.length > 0 ? cleanWithWill | withLogin : cleanWithWill;
    socket.send(packet(connect, [...encodeString("MQTT"), 4, flags, 0, keepAliveSeconds, ...who]));
  };
  socket.onmessage = ({ data }) => {
    stream = joined([stream, new Uint8Array(data as ArrayBuffer)]);
    try {
      for (let next = splitPacket(stream); next; next = splitPacket(stream)) {
        stream = next.rest as typeof stream;
        onPacket(next.first, next.body);
      }
    } catch {
      socket.close();
    }
  };
  const stopKeepAlive = workerInterval(announceEvery, () => {
    if (!asked) return;
    for (const { peer, heard } of peers.values()) if (performance.now() - heard > goneAfter) removePeer(peer);
    publishTo(kind, "joined");
    socket.send(packet(ping, []));
  });
  socket.onclose = (event) => {
    stopKeepAlive();
    clearTimeout(gather);
    broker.onclose?.call(socket, event);
  };
  const broker: Socket = {
    onclose: null,
    onmessage: null,
    send: (text) => {
      const { type, to, payload } = JSON.parse(text as string) as { type: string; to: string; payload?: string };
      if (type === "signal") publishTo(to, type, payload);
      else socket.send(packet(ping, []));
    },
    close: () => {
      stopKeepAlive();
      socket.close();
    },
  };
  return broker;
}
