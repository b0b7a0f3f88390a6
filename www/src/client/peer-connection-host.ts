// The page's side of the server's WebRTC connections. The server runs in a Worker, but only pages can create
// connections. So the page creates them on request (peer-connection.ts), and transfers their data channels to the
// Worker. Messages between servers bypass the page, except in older browsers: see relay.

import type { ConnectionEvent, ConnectionRequest, Method } from "./peer-connection";

/**
 * If a connection gathers ICE candidates for this many milliseconds without finding any, its Realm is marked as broken.
 * mDNS names normally take about 100 ms.
 */
const stuckAfter = 3000;

/**
 * The window whose RTCPeerConnection class is used. Chromium hides a page's addresses behind mDNS names. A window that
 * first requests these names while offline never gets any, even when the network returns, and its connections gather
 * ICE candidates forever (seen in Chromium 156). Once that happens, new connections are created in an empty iframe.
 * `frame` is that iframe, or undefined for the page's own window.
 */
interface Realm {
  frame?: HTMLIFrameElement;
  users: number;
  broken: boolean;
}

interface Connection {
  real: RTCPeerConnection;
  realm: Realm;
  began: number;
  candidates: number;
  relayed: boolean;
}

export class Connections {
  #all = new Map<number, Connection>();
  #realm: Realm = { users: 0, broken: false };

  /** report sends an event to the Worker. */
  constructor(private report: (event: ConnectionEvent, transfer: Transferable[]) => void) {}

  handleRequest(request: ConnectionRequest): void {
    const number = request.connection;
    if ("make" in request) {
      this.#make(number, request.make);
      return;
    }
    const connection = this.#all.get(number);
    if (!connection) return;
    if ("close" in request) {
      this.#all.delete(number);
      close(connection);
    } else if ("method" in request) {
      void this.#call(number, connection.real, request);
    } else {
      const channel = connection.real.createDataChannel(request.label, request.options);
      const transfer = (target: RTCDataChannel | MessagePort) =>
        this.report({ connection: number, channel: request.channel, transferred: target }, [target as Transferable]);
      try {
        transfer(channel);
      } catch {
        connection.relayed = true;
        transfer(relay(channel));
      }
    }
  }

  /**
   * Closes the connections whose messages pass through the page, because the page's main thread is about to block. The
   * Worker gets the failure events before any later message, and falls back to BroadcastChannel to reach the tabs of
   * this browser. All other servers see the connection close immediately.
   */
  closeRelayed(): void {
    for (const [connection, { real, relayed }] of this.#all) {
      if (!relayed) continue;
      real.close();
      this.report({ connection, state: "failed" }, []);
    }
  }

  /** Closes all connections. The other servers notice this within milliseconds. */
  close(): void {
    for (const { real } of this.#all.values()) real.close();
    this.#all.clear();
  }

  #make(number: number, configuration: RTCConfiguration): void {
    if (this.#realm.broken) this.#realm = newFrameRealm();
    const realm = this.#realm;
    const { RTCPeerConnection } = (realm.frame?.contentWindow ?? window) as typeof window;
    let real: RTCPeerConnection;
    try {
      real = new RTCPeerConnection(configuration);
    } catch (error) {
      console.warn("tabraft: no connection:", error);
      this.report({ connection: number, state: "failed" }, []);
      return;
    }
    const connection = { real, realm: realm, began: performance.now(), candidates: 0, relayed: false };
    realm.users++;
    this.#all.set(number, connection);
    connection.real.onicecandidate = ({ candidate }) => {
      if (candidate) connection.candidates++;
      this.report({ connection: number, candidate: candidate && candidate.candidate }, []);
    };
    connection.real.onconnectionstatechange = () =>
      this.report({ connection: number, state: connection.real.connectionState }, []);
  }

  async #call(
    connection: number,
    real: RTCPeerConnection,
    { call, method, args }: Extract<ConnectionRequest, { method: Method }>,
  ): Promise<void> {
    try {
      const value = await (real[method] as (...args: unknown[]) => Promise<RTCSessionDescriptionInit | void>).apply(
        real,
        args,
      );
      this.report({ connection, call, value: value && { type: value.type, sdp: value.sdp } }, []);
    } catch (error) {
      this.report({ connection, call, error: String(error) }, []);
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

function close({ real, realm: realm, began, candidates }: Connection): void {
  const stuck = real.iceGatheringState === "gathering" && candidates === 0 && performance.now() - began >= stuckAfter;
  real.onicecandidate = real.onconnectionstatechange = null;
  real.close();
  realm.users--;
  if (stuck && navigator.onLine) realm.broken = true; // offline, finding no candidates is normal
  if (realm.users === 0 && realm.broken) realm.frame?.remove();
}

function newFrameRealm(): Realm {
  const frame = document.createElement("iframe");
  frame.hidden = true;
  document.documentElement.append(frame);
  return { frame, users: 0, broken: false };
}
