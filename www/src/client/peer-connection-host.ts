// The server's WebRTC connections. The server runs in a Worker, but only pages can make
// connections. So the page makes them when the server asks (connection.ts), and hands their data
// channels to the Worker. Messages between servers do not pass through the page, except in older
// browsers: see relay.

import type { ConnectionNews, ConnectionOrder, Method } from "./peer-connection";

/** Reports whether this browser can make connections. Some browsers have no WebRTC. Extensions that
 * switch it off remove the class, or replace it by one that does nothing. */
export function hasWebRTC(): boolean {
  try {
    const connection = new RTCPeerConnection();
    connection.close();
    return connection instanceof EventTarget; // also if an extension has put a function around it
  } catch {
    return false;
  }
}

/** If a connection gathers for this many milliseconds without a candidate, its window counts as
 * spent. Names take about 100 ms. */
const stuckAfter = 3000;

/** The window that makes connections. Chromium hides a page's addresses behind names, and each
 * window asks a service of the browser for them. If a window first does so without a network, it
 * never gets names, even when the network is back. Its connections then gather for ever and find no
 * candidate (seen in Chromium 156). After such a connection, the window of an empty frame makes the
 * next ones. The page's own Maker has no frame. */
interface Maker {
  frame?: HTMLIFrameElement;
  users: number;
  spent: boolean;
}

interface Connection {
  real: RTCPeerConnection;
  maker: Maker;
  began: number;
  candidates: number;
  relayed: boolean;
}

export class Connections {
  #all = new Map<number, Connection>();
  #maker: Maker = { users: 0, spent: false };

  /** tell sends a report to the Worker. */
  constructor(private tell: (news: ConnectionNews, hand: Transferable[]) => void) {}

  obey(order: ConnectionOrder): void {
    const number = order.connection;
    if ("make" in order) {
      this.#make(number, order.make);
      return;
    }
    const connection = this.#all.get(number);
    if (!connection) return;
    if ("close" in order) {
      this.#all.delete(number);
      close(connection);
    } else if ("method" in order) {
      void this.#call(number, connection.real, order);
    } else {
      const channel = connection.real.createDataChannel(order.label, order.options);
      const hand = (handed: RTCDataChannel | MessagePort) =>
        this.tell({ connection: number, channel: order.channel, handed }, [handed as Transferable]);
      try {
        hand(channel);
      } catch {
        connection.relayed = true;
        hand(relay(channel));
      }
    }
  }

  /** Closes the connections whose messages pass through the page, since the page is about to stand
   * still. The Worker learns this before any later message, and reaches the other tabs of this
   * browser without WebRTC. All other servers notice the end at once. */
  closeRelayed(): void {
    for (const [connection, { real, relayed }] of this.#all) {
      if (!relayed) continue;
      real.close();
      this.tell({ connection, state: "failed" }, []);
    }
  }

  /** Closes all connections. The other servers notice this within milliseconds. */
  close(): void {
    for (const { real } of this.#all.values()) real.close();
    this.#all.clear();
  }

  #make(number: number, configuration: RTCConfiguration): void {
    if (this.#maker.spent) this.#maker = otherWindow();
    const maker = this.#maker;
    const { RTCPeerConnection } = (maker.frame?.contentWindow ?? window) as typeof window;
    let real: RTCPeerConnection;
    try {
      real = new RTCPeerConnection(configuration);
    } catch (error) {
      console.warn("tabraft: no connection:", error);
      this.tell({ connection: number, state: "failed" }, []);
      return;
    }
    const connection = { real, maker, began: performance.now(), candidates: 0, relayed: false };
    maker.users++;
    this.#all.set(number, connection);
    connection.real.onicecandidate = ({ candidate }) => {
      if (candidate) connection.candidates++;
      this.tell({ connection: number, candidate: candidate && candidate.candidate }, []);
    };
    connection.real.onconnectionstatechange = () =>
      this.tell({ connection: number, state: connection.real.connectionState }, []);
  }

  async #call(
    connection: number,
    real: RTCPeerConnection,
    { call, method, args }: Extract<ConnectionOrder, { method: Method }>,
  ): Promise<void> {
    try {
      const value = await (real[method] as (...args: unknown[]) => Promise<RTCSessionDescriptionInit | void>).apply(
        real,
        args,
      );
      this.tell({ connection, call, value: value && { type: value.type, sdp: value.sdp } }, []);
    } catch (error) {
      this.tell({ connection, call, error: String(error) }, []);
    }
  }
}

/** Relays the messages of a channel. Older browsers cannot transfer a channel to a Worker: Chrome
 * before 130, Firefox before 144. */
function relay(channel: RTCDataChannel): MessagePort {
  const { port1, port2 } = new MessageChannel();
  channel.binaryType = "arraybuffer";
  channel.onopen = () => port1.postMessage("open");
  channel.onclose = () => port1.postMessage("close");
  channel.onmessage = ({ data }) => port1.postMessage(data);
  port1.onmessage = ({ data }) => {
    if (channel.readyState === "open") channel.send(data as ArrayBuffer);
  };
  return port2;
}

function close({ real, maker, began, candidates }: Connection): void {
  const stuck = real.iceGatheringState === "gathering" && candidates === 0 && performance.now() - began >= stuckAfter;
  real.onicecandidate = real.onconnectionstatechange = null;
  real.close();
  maker.users--;
  if (stuck && navigator.onLine) maker.spent = true; // without a network this is expected
  if (maker.users === 0 && maker.spent) maker.frame?.remove();
}

function otherWindow(): Maker {
  const frame = document.createElement("iframe");
  frame.hidden = true;
  document.documentElement.append(frame);
  return { frame, users: 0, spent: false };
}
