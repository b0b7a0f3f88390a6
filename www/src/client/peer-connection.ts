// The server's RTCPeerConnection. The server runs in a Worker, which has no such class. This one
// has the page make the connection, and forwards all calls to it (connections.ts). The data
// channels are real ones. The page hands them over before any offer or answer, so that no message
// can arrive too early.
//
// The class has only what tabraft uses: channels that both sides make (negotiated), candidates, and
// the state of the connection.

import { Questions } from "./requests";

/** What the Worker asks the page to do with a connection. */
export type ConnectionOrder = { connection: number } & (
  | { make: RTCConfiguration }
  | { channel: number; label: string; options: RTCDataChannelInit }
  | { call: number; method: Method; args: unknown[] }
  | { close: true }
);

export type Method =
  "createOffer" | "createAnswer" | "setLocalDescription" | "setRemoteDescription" | "addIceCandidate";

/** What the page reports about a connection. */
export type ConnectionNews = { connection: number } & (
  | { channel: number; handed: RTCDataChannel | MessagePort }
  | { call: number; value: unknown }
  | { call: number; error: string }
  | { candidate: string | null }
  | { state: RTCPeerConnectionState }
);

const connections = new Map<number, Connection>();
let last = 0;
let order: (order: ConnectionOrder) => void;

/** Defines RTCPeerConnection for the program. */
export function provideConnections(send: (order: ConnectionOrder) => void): void {
  order = send;
  Object.assign(globalThis, { RTCPeerConnection: Connection });
}

/** Handles a report of the page. Reports about a closed connection are dropped. */
export function hearOfConnection(news: ConnectionNews): void {
  connections.get(news.connection)?.hear(news);
}

class Connection {
  connectionState: RTCPeerConnectionState = "new";
  onicecandidate: ((event: { candidate: { candidate: string } | null }) => void) | null = null;
  onconnectionstatechange: ((event: object) => void) | null = null;
  #number = ++last;
  #channels: Channel[] = [];
  #calls = new Questions<unknown>();

  constructor(make: RTCConfiguration) {
    connections.set(this.#number, this);
    order({ connection: this.#number, make });
  }

  createDataChannel(label: string, options: RTCDataChannelInit): Channel {
    order({ connection: this.#number, channel: this.#channels.length, label, options });
    const channel = new Channel();
    this.#channels.push(channel);
    return channel;
  }

  createOffer(...args: unknown[]) {
    return this.#call("createOffer", args);
  }
  createAnswer(...args: unknown[]) {
    return this.#call("createAnswer", args);
  }
  setLocalDescription(...args: unknown[]) {
    return this.#call("setLocalDescription", args);
  }
  setRemoteDescription(...args: unknown[]) {
    return this.#call("setRemoteDescription", args);
  }
  addIceCandidate(...args: unknown[]) {
    return this.#call("addIceCandidate", args);
  }

  close(): void {
    connections.delete(this.#number);
    order({ connection: this.#number, close: true });
  }

  #call(method: Method, args: unknown[]): Promise<unknown> {
    return this.#calls.ask((call) => order({ connection: this.#number, call, method, args }));
  }

  hear(news: ConnectionNews): void {
    if ("handed" in news) this.#channels[news.channel]!.become(news.handed);
    else if ("candidate" in news)
      this.onicecandidate?.({ candidate: news.candidate === null ? null : { candidate: news.candidate } });
    else if ("state" in news) {
      this.connectionState = news.state;
      this.onconnectionstatechange?.({});
    } else if ("call" in news) {
      this.#calls.answer(news.call, "error" in news ? new Error(news.error) : news.value);
    }
  }
}

type RealChannel = Pick<RTCDataChannel, "bufferedAmount" | "onopen" | "onclose" | "onmessage"> & {
  send(data: Uint8Array<ArrayBuffer>): void;
};

/** A channel that the page could not hand over. The page relays its messages (connections.ts). */
function relayed(port: MessagePort): RealChannel {
  const channel: RealChannel = {
    bufferedAmount: 0,
    onopen: null,
    onclose: null,
    onmessage: null,
    send: (data) => port.postMessage(data.slice().buffer),
  };
  port.onmessage = (event) => {
    const call = (
      event.data === "open" ? channel.onopen : event.data === "close" ? channel.onclose : channel.onmessage
    ) as ((event: object) => void) | null;
    call?.(event);
  };
  return channel;
}

/** The properties that the program sets on a channel, perhaps before the channel is here. */
const settable = [
  "binaryType",
  "bufferedAmountLowThreshold",
  "onopen",
  "onclose",
  "onmessage",
  "onbufferedamountlow",
] as const;

/** A data channel that the page has not handed over yet. */
class Channel {
  #real: RealChannel | undefined;
  #early = new Map<string, unknown>();

  constructor() {
    for (const name of settable) {
      Object.defineProperty(this, name, {
        set: (value: unknown) => {
          if (this.#real) Object.assign(this.#real, { [name]: value });
          else this.#early.set(name, value);
        },
      });
    }
  }

  become(handed: RTCDataChannel | MessagePort): void {
    const real = (this.#real = handed instanceof MessagePort ? relayed(handed) : handed);
    Object.assign(real, Object.fromEntries(this.#early));
  }

  get bufferedAmount(): number {
    return this.#real?.bufferedAmount ?? 0;
  }

  send(data: Uint8Array<ArrayBuffer>): void {
    if (!this.#real) throw new Error("the channel is not open");
    this.#real.send(data);
  }
}
