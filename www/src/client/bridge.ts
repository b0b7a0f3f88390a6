// The JavaScript half of wasm/internal/bridge, which explains the design.

import type { GoRuntime } from "./go";

type Bytes = Uint8Array<ArrayBuffer>;

/** A FileSystemSyncAccessHandle. */
interface SyncFile {
  read(bytes: Bytes, options: { at: number }): number;
  write(bytes: Bytes, options: { at: number }): number;
  flush(): void;
}

/** An RTCDataChannel or a BroadcastChannel. */
type Channel = { onmessage: ((event: { data: unknown }) => void) | null } & (
  { send(bytes: Bytes): void } | { postMessage(bytes: Bytes): void }
);

/** The program's connection to its page. */
interface Page {
  tell(text: string): void;
  up(receive: (text: string) => void): void;
}

/** The program's global object. */
export interface World {
  performance: { now(): number };
  Date: { now(): number };
}

/** The result of a call that has thrown, and the size of an invalid message. */
const failed = -1;

/** Instantiates a program that uses the bridge. */
export async function instantiate(
  program: WebAssembly.Module,
  go: GoRuntime,
  world: World = globalThis,
): Promise<WebAssembly.Instance> {
  const bridge = new Bridge(go, world, () => (instance.exports["arrived"] as () => void)());
  Object.assign(world, { tabraftBridge: bridge });
  const instance: WebAssembly.Instance = await WebAssembly.instantiate(program, {
    ...go.importObject,
    bridge: bridge.imports,
  });
  return instance;
}

/** The objects that one program has registered, and its imports. */
export class Bridge {
  /** The exception of the last call that failed. */
  thrown: unknown;
  #lastHandle = 0;
  #files = new Map<number, SyncFile>();
  #senders = new Map<number, (bytes: Bytes) => void>();
  /** The messages that the program has not fetched. It normally fetches each one before the next arrives. */
  #queue: { source: number; bytes: Uint8Array | null }[] = [];

  constructor(
    private go: GoRuntime,
    private world: World,
    private arrived: () => void,
  ) {}

  readonly imports = {
    send: (handle: number, address: number, size: number) =>
      this.#try(this.#senders.get(handle), (send) => void send(this.#view(address, size))),
    /** Returns the number of bytes read. */
    read: (handle: number, address: number, size: number, at: number) =>
      this.#try(this.#files.get(handle), (file) => file.read(this.#view(address, size), { at })),
    /** Returns the number of bytes written. */
    write: (handle: number, address: number, size: number, at: number) =>
      this.#try(this.#files.get(handle), (file) => file.write(this.#view(address, size), { at })),
    flush: (handle: number) => this.#try(this.#files.get(handle), (file) => void file.flush()),
    /** Stores the oldest message and its source, and returns its size. A message that does not fit stays queued. */
    next: (sourceAddress: number, address: number, size: number) => {
      const { source, bytes } = this.#queue[0]!;
      if (bytes && bytes.length > size) return bytes.length;
      this.#queue.shift();
      this.go.mem.setInt32(sourceAddress >>> 0, source, true);
      if (bytes) this.#view(address, size).set(bytes);
      return bytes?.length ?? failed;
    },
    /** Stores the monotonic time and the wall time, in milliseconds. */
    clocks: (address: number) => {
      this.go.mem.setFloat64(address >>> 0, this.world.performance.now(), true);
      this.go.mem.setFloat64((address >>> 0) + 8, this.world.Date.now(), true);
      return 0;
    },
  };

  addFile(file: SyncFile): number {
    this.#files.set(++this.#lastHandle, file);
    return this.#lastHandle;
  }

  addChannel(channel: Channel, maxSize: number): number {
    const handle = ++this.#lastHandle;
    // postMessage gets a copy, because it would clone the whole memory behind a view.
    this.#senders.set(handle, (bytes) =>
      "send" in channel ? channel.send(bytes) : channel.postMessage(bytes.slice()),
    );
    channel.onmessage = ({ data }) => {
      const bytes = data instanceof ArrayBuffer ? new Uint8Array(data) : data;
      this.#receive(handle, bytes instanceof Uint8Array && bytes.length <= maxSize ? bytes : null);
    };
    return handle;
  }

  addPage(page: Page): number {
    const handle = ++this.#lastHandle;
    const encoder = new TextEncoder(),
      decoder = new TextDecoder();
    this.#senders.set(handle, (bytes) => page.tell(decoder.decode(bytes)));
    page.up((text) => this.#receive(handle, encoder.encode(text)));
    return handle;
  }

  release(handle: number): void {
    this.#files.delete(handle);
    this.#senders.delete(handle);
  }

  #receive(source: number, bytes: Uint8Array | null): void {
    if (this.go.exited || !this.#senders.has(source)) return;
    this.#queue.push({ source, bytes });
    this.arrived();
    this.go._resume(); // runs goroutines until all are blocked
  }

  /** Returns a view of the program's memory, which is valid only during the current call. */
  #view(address: number, size: number): Bytes {
    return new Uint8Array(this.go.mem.buffer, address >>> 0, size);
  }

  /** Uses a registered object. An exception must not unwind the program's stack, so it is kept in `thrown`. */
  #try<T>(object: T | undefined, use: (object: T) => number | undefined): number {
    try {
      if (!object) throw new DOMException("the object is closed", "InvalidStateError");
      return use(object) ?? 0;
    } catch (error) {
      this.thrown = error;
      return failed;
    }
  }
}
