// A class page's connection to the signaling server, whose protocol is in signaling/doc.go, or to an MQTT broker
// (broker.ts). It reconnects by itself. Unsent messages are dropped, because the caller resends its whole state after
// each reconnect.

import { fromBase64, toBase64 } from "../../ui/bytes";
import { openBroker, type Socket } from "./broker";
import type { Peer } from "./peer";

export interface SignalingListener {
  /** The page has connected, and these peers are present. */
  welcome(peers: readonly Peer[]): void;
  joined(peer: Peer): void;
  left(peer: Peer): void;
  signal(from: Peer, payload: Uint8Array): void;
  /** The connection was lost, or could not be established. If a broker has refused it, `refusal` says why. */
  lost(refusal: string): void;
}

interface Message {
  type: string;
  peer?: Peer;
  peers?: Peer[];
  payload?: string;
  code?: string;
  text?: string;
}

/**
 * The connection counts as lost after this many milliseconds of silence. A live server sends a message at least every
 * 11 seconds.
 */
const idleTimeout = 25_000;
/** The timeout of a ping after a network change or a sleep, in milliseconds. */
const pingTimeout = 4000;
const checkEvery = 2000;
/** The bounds of the randomized exponential backoff, in milliseconds. */
const firstRetry = 200;
const longestRetry = 5000;
/** The parameters of a token bucket, which keeps this page at half of the server's per-connection rate limit. */
const sendsPerSecond = 100;
const sendBurst = 500;

export class Signaling {
  #socket: Socket | undefined;
  #connected = false;
  /** Why a broker has refused the latest connection, or "". */
  #refusal = "";
  #failures = 0;
  #retryTimer = 0;
  /** When the connection counts as lost, unless a message arrives first. */
  #deadline = 0;
  #queue = new Map<string, { to: string; payload: () => Uint8Array }>();
  #tokens = sendBurst;
  #refilledAt = 0;
  #flushTimer = 0;
  #end = new AbortController();

  /** `address` is empty if the site has no signaling server, in which case this object never connects. */
  constructor(
    readonly address: string,
    readonly token: string,
    readonly me: Peer,
    readonly listener: SignalingListener,
  ) {
    if (address === "") return;
    const { signal } = this.#end,
      check = setInterval(() => {
        if (this.#socket && performance.now() > this.#deadline) this.#disconnect();
      }, checkEvery);
    signal.addEventListener("abort", () => clearInterval(check));
    for (const event of ["online", "pageshow", "focus"]) addEventListener(event, () => this.#probe(), { signal });
    document.addEventListener(
      "visibilitychange",
      () => {
        if (!document.hidden) this.#probe();
      },
      { signal },
    );
    this.#connect();
  }

  /** Disconnects permanently. */
  end(): void {
    this.#end.abort();
    this.#disconnect();
  }

  /**
   * Queues a message, or drops it while disconnected. The message replaces any queued one with the same recipient and
   * topic. `payload` is called when the message is sent.
   */
  send(to: string, payload: () => Uint8Array, topic = ""): void {
    if (!this.#connected) return;
    this.#queue.set(`${to} ${topic}`, { to, payload });
    this.#flush();
  }

  #connect(): void {
    clearTimeout(this.#retryTimer);
    const { id, incarnation, kind } = this.me;
    const socket: Socket = this.address.startsWith("mqtt")
      ? openBroker(this.address, this.token, this.me)
      : new WebSocket(this.address, `tabraft.1.${this.token}.${id}.${incarnation}.${kind}`);
    this.#socket = socket;
    this.#refusal = "";
    this.#deadline = performance.now() + idleTimeout;
    socket.onclose = () => {
      if (this.#socket === socket) this.#disconnect();
    };
    socket.onmessage = ({ data }) => {
      if (this.#socket !== socket || typeof data !== "string") return;
      this.#deadline = performance.now() + idleTimeout;
      this.#receive(JSON.parse(data) as Message);
    };
  }

  /** Closes the connection, and schedules a reconnect. */
  #disconnect(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#connected = false;
    this.#queue.clear();
    socket?.close();
    if (this.#end.signal.aborted) return;
    this.#retryTimer = window.setTimeout(
      () => this.#connect(),
      Math.random() * Math.min(longestRetry, firstRetry * 2 ** this.#failures++),
    );
    this.listener.lost(this.#refusal);
  }

  /** Checks the connection immediately, because the network may have changed. */
  #probe(): void {
    if (!this.#socket) this.#connect();
    else if (this.#connected) {
      this.#deadline = Math.min(this.#deadline, performance.now() + pingTimeout);
      this.#socket.send(JSON.stringify({ type: "ping" }));
    }
  }

  #receive({ type, peer, peers, payload, code, text }: Message): void {
    if (type === "welcome") {
      this.#connected = true;
      this.#failures = 0;
      this.listener.welcome(peers ?? []);
    } else if (type === "ping") this.#socket!.send(JSON.stringify({ type: "pong" }));
    else if (type === "joined" && peer) this.listener.joined(peer);
    else if (type === "left" && peer) this.listener.left(peer);
    else if (type === "signal" && peer && payload) this.listener.signal(peer, fromBase64(payload));
    else if (type === "error" && code === "broker") this.#refusal = `This site cannot hold a class, because ${text}.`;
  }

  #flush(): void {
    const now = performance.now();
    this.#tokens = Math.min(sendBurst, this.#tokens + ((now - this.#refilledAt) / 1000) * sendsPerSecond);
    this.#refilledAt = now;
    for (const [topic, { to, payload }] of this.#queue) {
      if (this.#tokens < 1) {
        clearTimeout(this.#flushTimer);
        this.#flushTimer = window.setTimeout(() => this.#flush(), 100);
        return;
      }
      this.#tokens--;
      this.#queue.delete(topic);
      this.#socket!.send(JSON.stringify({ type: "signal", to, payload: toBase64(payload()) }));
    }
  }
}
