// An RTCPeerConnection for the server's Worker, which has no such class. It is a proxy for a real connection in the
// page (peer-connection-host.ts). The data channels are real: the page transfers them before any offer or answer, so
// no message can arrive too early.
//
// It implements only what tabraft uses: negotiated channels, ICE candidates, and the connection state.

import { Requests } from "../platform/requests";

/** A request from the Worker to the page. */
export type ConnectionRequest = { connection: number } & (
  | { make: RTCConfiguration }
  | { channel: number; label: string; options: RTCDataChannelInit }
  | { call: number; method: Method; args: unknown[] }
  | { close: true }
);

export type Method =
  "createOffer" | "createAnswer" | "setLocalDescription" | "setRemoteDescription" | "addIceCandidate";

/** An event or response from the page to the Worker. */
export type ConnectionEvent = { connection: number } & (
  | { channel: number; transferred: RTCDataChannel | MessagePort }
  | { call: number; value: unknown }
  | { call: number; error: string }
  | { candidate: string | null }
  | { state: RTCPeerConnectionState }
);

const connections = new Map<number, Connection>();
let last = 0;
let request: (request: ConnectionRequest) => void;

/** Defines RTCPeerConnection for the program. */
export function provideConnections(send: (request: ConnectionRequest) => void): void {
  request = send;
  Object.assign(globalThis, { RTCPeerConnection: Connection });
}

/** Handles an event from the page. Events of a closed connection are dropped. */
export function handleConnectionEvent(event: ConnectionEvent): void {
  connections.get(event.connection)?.handleEvent(event);
}

class Connection {
  connectionState: RTCPeerConnectionState = "new";
  onicecandidate: ((event: { candidate: { candidate: string } | null }) => void) | null = null;
  onconnectionstatechange: ((event: object) => void) | null = null;
  #number = ++last;
  #channels: Channel[] = [];
  #calls = new Requests<unknown>();

  constructor(make: RTCConfiguration) {
    connections.set(this.#number, this);
    request({ connection: this.#number, make });
  }

  createDataChannel(label: string, options: RTCDataChannelInit): Channel {
    request({ connection: this.#number, channel: this.#channels.length, label, options });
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
    request({ connection: this.#number, close: true });
  }

  #call(method: Method, args: unknown[]): Promise<unknown> {
    return this.#calls.ask((call) => request({ connection: this.#number, call, method, args }));
  }

  handleEvent(event: ConnectionEvent): void {
    if ("transferred" in event) this.#channels[event.channel]!.attach(event.transferred);
    else if ("candidate" in event)
      this.onicecandidate?.({ candidate: event.candidate === null ? null : { candidate: event.candidate } });
    else if ("state" in event) {
      this.connectionState = event.state;
      this.onconnectionstatechange?.({});
    } else if ("call" in event) {
      this.#calls.answer(event.call, "error" in event ? new Error(event.error) : event.value);
    }
  }
}

type RealChannel = Pick<RTCDataChannel, "bufferedAmount" | "onopen" | "onclose" | "onmessage"> & {
  send(data: Uint8Array<ArrayBuffer>): void;
};

/** Stands in for a channel that the page could not transfer. The page relays the channel's messages through `port`. */
function relayedChannel(port: MessagePort): RealChannel {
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

/** The properties that the program sets on a channel, possibly before it has been transferred. */
const channelProperties = [
  "binaryType",
  "bufferedAmountLowThreshold",
  "onopen",
  "onclose",
  "onmessage",
  "onbufferedamountlow",
] as const;

/** A placeholder that forwards to the real data channel once the page has transferred that channel. */
class Channel {
  #real: RealChannel | undefined;
  #pendingProperties = new Map<string, unknown>();

  constructor() {
    for (const name of channelProperties) {
      Object.defineProperty(this, name, {
        set: (value: unknown) => {
          if (this.#real) Object.assign(this.#real, { [name]: value });
          else this.#pendingProperties.set(name, value);
        },
      });
    }
  }

  attach(transferred: RTCDataChannel | MessagePort): void {
    const real = (this.#real = transferred instanceof MessagePort ? relayedChannel(transferred) : transferred);
    Object.assign(real, Object.fromEntries(this.#pendingProperties));
  }

  get bufferedAmount(): number {
    return this.#real?.bufferedAmount ?? 0;
  }

  send(data: Uint8Array<ArrayBuffer>): void {
    if (!this.#real) throw new Error("the channel is not open");
    this.#real.send(data);
  }
}
