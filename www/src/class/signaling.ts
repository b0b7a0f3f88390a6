// A page's connection to the signaling server, for a class: signaling/doc.go has the protocol. Rooms use
// signaling/client, in Go. The connection is always made again, and whoever uses it then tells everything
// again. So nothing that was not sent is kept. An MQTT broker can take the server's place: broker.ts.

import { fromText, toBase64 } from "../ui/bytes";
import { openBroker, type Socket } from "./broker";
import type { Peer } from "./peer";

export interface Hearing {
  /** The page is connected. These peers are there. */
  welcome(peers: readonly Peer[]): void;
  joined(peer: Peer): void;
  left(peer: Peer): void;
  signal(from: Peer, payload: Uint8Array): void;
  /** The connection is lost, or there is none. */
  lost(): void;
}

interface Message {
  type: string;
  peer?: Peer;
  peers?: Peer[];
  payload?: string;
}

/** The server speaks at least every 11 seconds. After this many milliseconds of silence it is gone. */
const silence = 25_000;
/** After a change of the network, or a sleep, the server has this many milliseconds to answer. */
const answerTime = 4000;
const checkEvery = 2000;
/** The wait before another attempt is random, and at most this long, in milliseconds. */
const firstRetry = 200;
const longestRetry = 5000;
/** What the server allows one connection is twice as much. */
const sendsPerSecond = 100;
const sendBurst = 500;

export class Signaling {
  #socket: Socket | undefined;
  #connected = false;
  #failures = 0;
  #retry = 0;
  /** When the server is given up, unless it speaks. */
  #deadline = 0;
  #waiting = new Map<string, { to: string; payload: () => Uint8Array }>();
  #credit = sendBurst;
  #credited = 0;
  #pause = 0;
  #end = new AbortController();

  /** address is empty if the site has no signaling server. Then there is never a connection. */
  constructor(
    readonly address: string,
    readonly token: string,
    readonly me: Peer,
    readonly hearing: Hearing,
  ) {
    if (address === "") return;
    const { signal } = this.#end,
      check = setInterval(() => {
        if (this.#socket && performance.now() > this.#deadline) this.#lose();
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

  /** Ends the connection for good. */
  end(): void {
    this.#end.abort();
    this.#lose();
  }

  /** Sends a payload to a person, or nothing if there is no connection. If an earlier one about the same
   * still waits, this one replaces it. payload is called when it is sent. */
  send(to: string, payload: () => Uint8Array, about = ""): void {
    if (!this.#connected) return;
    this.#waiting.set(`${to} ${about}`, { to, payload });
    this.#flush();
  }

  #connect(): void {
    clearTimeout(this.#retry);
    const { id, incarnation, kind } = this.me;
    const socket: Socket = this.address.startsWith("mqtt")
      ? openBroker(this.address, this.token, this.me)
      : new WebSocket(this.address, `tabraft.1.${this.token}.${id}.${incarnation}.${kind}`);
    this.#socket = socket;
    this.#deadline = performance.now() + silence;
    socket.onclose = () => {
      if (this.#socket === socket) this.#lose();
    };
    socket.onmessage = ({ data }) => {
      if (this.#socket !== socket || typeof data !== "string") return;
      this.#deadline = performance.now() + silence;
      this.#hear(JSON.parse(data) as Message);
    };
  }

  /** Ends the connection, and makes another one after a while. */
  #lose(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#connected = false;
    this.#waiting.clear();
    socket?.close();
    if (this.#end.signal.aborted) return;
    this.#retry = window.setTimeout(
      () => this.#connect(),
      Math.random() * Math.min(longestRetry, firstRetry * 2 ** this.#failures++),
    );
    this.hearing.lost();
  }

  /** The network may have changed: finds out at once whether there is still a connection. */
  #probe(): void {
    if (!this.#socket) this.#connect();
    else if (this.#connected) {
      this.#deadline = Math.min(this.#deadline, performance.now() + answerTime);
      this.#socket.send(JSON.stringify({ type: "ping" }));
    }
  }

  #hear({ type, peer, peers, payload }: Message): void {
    if (type === "welcome") {
      this.#connected = true;
      this.#failures = 0;
      this.hearing.welcome(peers ?? []);
    } else if (type === "ping") this.#socket!.send(JSON.stringify({ type: "pong" }));
    else if (type === "joined" && peer) this.hearing.joined(peer);
    else if (type === "left" && peer) this.hearing.left(peer);
    else if (type === "signal" && peer && payload) this.hearing.signal(peer, fromText(payload));
  }

  #flush(): void {
    const now = performance.now();
    this.#credit = Math.min(sendBurst, this.#credit + ((now - this.#credited) / 1000) * sendsPerSecond);
    this.#credited = now;
    for (const [about, { to, payload }] of this.#waiting) {
      if (this.#credit < 1) {
        clearTimeout(this.#pause);
        this.#pause = window.setTimeout(() => this.#flush(), 100);
        return;
      }
      this.#credit--;
      this.#waiting.delete(about);
      this.#socket!.send(JSON.stringify({ type: "signal", to, payload: toBase64(payload()) }));
    }
  }
}
