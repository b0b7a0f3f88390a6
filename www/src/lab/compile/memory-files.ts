// An in-memory file system for the compiler and the linker. It implements the part of Node's fs module that Go programs
// use. Callbacks run synchronously.

type Callback = (error: Error | null, result?: unknown) => void;

interface OpenFile {
  name: string;
  appends: boolean;
  at: number;
}

/** The flags with which syscall/fs_js.go opens a file. */
const flags = { O_WRONLY: 1, O_RDWR: 2, O_CREAT: 64, O_EXCL: 128, O_TRUNC: 512, O_APPEND: 1024, O_DIRECTORY: 65536 };
const fileMode = 0o100644,
  folderMode = 0o040755;
/** The minimum capacity of a growing file, in bytes. */
const minCapacity = 1 << 20;
/**
 * The compiler or linker suspends itself by opening a file whose name matches this pattern. When the program is
 * resumed, that call opens taskFile instead; see tool.ts.
 */
const suspendingName = /^\/(task|exit)\//;
export const taskFile = "/task";

/** A file's content. `bytes` has spare capacity beyond `length`, so that appending does not always copy. */
interface Content {
  bytes: Uint8Array;
  length: number;
}

export class MemoryFiles {
  #files = new Map<string, Content>();
  #open = new Map<number, OpenFile>();
  #nextFd = 3;
  /** The standard output and the standard error of the programs. */
  output = "";
  #decoder = new TextDecoder();
  /** The calls of open() that have suspended a program. resume() returns when the program suspends again or exits. */
  readonly waiting: { name: string; resume(): void }[] = [];

  readonly constants = flags;

  /** `folder` is the working directory, to which relative names refer. */
  constructor(readonly folder: string) {}

  put(name: string, content: Uint8Array | string): void {
    const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
    this.#files.set(name, { bytes, length: bytes.length });
  }

  get(name: string): Uint8Array | undefined {
    const file = this.#files.get(name);
    return file?.bytes.subarray(0, file.length);
  }

  /** Deletes the files below a folder. */
  clear(folder: string): void {
    for (const name of this.#files.keys()) if (name.startsWith(folder)) this.#files.delete(name);
  }

  open(path: string, how: number, _mode: number, done: Callback): void {
    const name = this.resolve(path);
    if (suspendingName.test(name)) this.waiting.push({ name, resume: () => this.#answerOpen(taskFile, how, done) });
    else this.#answerOpen(name, how, done);
  }

  #answerOpen(name: string, how: number, done: Callback): void {
    let file = this.#files.get(name);
    if (!file && !this.#isFolder(name)) {
      if (!(how & flags.O_CREAT)) return done(failure("ENOENT"));
      this.#files.set(name, (file = { bytes: new Uint8Array(0), length: 0 }));
    } else if (how & flags.O_EXCL) return done(failure("EEXIST"));
    if (file && how & flags.O_TRUNC) file.length = 0;
    this.#open.set(this.#nextFd, { name, appends: (how & flags.O_APPEND) !== 0, at: 0 });
    done(null, this.#nextFd++);
  }

  close(fd: number, done: Callback): void {
    this.#open.delete(fd);
    done(null);
  }

  read(fd: number, buffer: Uint8Array, offset: number, length: number, position: number | null, done: Callback): void {
    const opened = this.#open.get(fd),
      file = opened && this.#files.get(opened.name);
    if (!opened || !file) return done(failure("EBADF"));
    const from = Number(position ?? opened.at);
    const part = file.bytes.subarray(from, Math.min(from + length, file.length));
    buffer.set(part, offset);
    if (position === null) opened.at += part.length;
    done(null, part.length);
  }

  write(fd: number, buffer: Uint8Array, offset: number, length: number, position: number | null, done: Callback): void {
    const part = buffer.subarray(offset, offset + length);
    if (fd === 1 || fd === 2) {
      this.output += this.#decoder.decode(part, { stream: true });
      return done(null, length);
    }
    const opened = this.#open.get(fd),
      file = opened && this.#files.get(opened.name);
    if (!opened || !file) return done(failure("EBADF"));
    const from = Number(position ?? (opened.appends ? file.length : opened.at));
    this.#resize(file, Math.max(file.length, from + length));
    file.bytes.set(part, from);
    if (position === null) opened.at = from + length;
    done(null, length);
  }

  #resize(file: Content, length: number): void {
    if (length > file.bytes.length) {
      const larger = new Uint8Array(Math.max(length, 2 * file.bytes.length, minCapacity));
      larger.set(file.bytes.subarray(0, file.length));
      file.bytes = larger;
    }
    if (length > file.length) file.bytes.fill(0, file.length, length);
    file.length = length;
  }

  ftruncate(fd: number, length: number, done: Callback): void {
    const opened = this.#open.get(fd),
      file = opened && this.#files.get(opened.name);
    if (!file) return done(failure("EBADF"));
    this.#resize(file, Number(length));
    done(null);
  }

  fstat(fd: number, done: Callback): void {
    const opened = this.#open.get(fd);
    if (fd <= 2) done(null, stat(0, false));
    else if (opened) this.stat(opened.name, done);
    else done(failure("EBADF"));
  }

  stat(path: string, done: Callback): void {
    const name = this.resolve(path),
      file = this.#files.get(name);
    if (file) done(null, stat(file.length, false));
    else if (this.#isFolder(name)) done(null, stat(0, true));
    else done(failure("ENOENT"));
  }

  lstat(path: string, done: Callback): void {
    this.stat(path, done);
  }

  unlink(path: string, done: Callback): void {
    done(this.#files.delete(this.resolve(path)) ? null : failure("ENOENT"));
  }

  rename(from: string, to: string, done: Callback): void {
    const file = this.#files.get(this.resolve(from));
    if (!file) return done(failure("ENOENT"));
    this.#files.delete(this.resolve(from));
    this.#files.set(this.resolve(to), file);
    done(null);
  }

  readdir(path: string, done: Callback): void {
    const folder = `${this.resolve(path)}/`;
    const names = [...this.#files.keys()]
      .filter((name) => name.startsWith(folder))
      .map((name) => name.slice(folder.length).split("/")[0]!);
    done(null, [...new Set(names)]);
  }

  // These are no-ops. A folder exists if it contains a file, and /tmp always exists.
  mkdir(_path: string, _mode: number, done: Callback): void {
    done(null);
  }
  rmdir(_path: string, done: Callback): void {
    done(null);
  }
  chmod(_path: string, _mode: number, done: Callback): void {
    done(null);
  }
  fchmod(_fd: number, _mode: number, done: Callback): void {
    done(null);
  }
  fsync(_fd: number, done: Callback): void {
    done(null);
  }
  utimes(_path: string, _atime: number, _mtime: number, done: Callback): void {
    done(null);
  }

  /** Returns the absolute name: in /work, "a/../b" is /work/b. */
  resolve(path: string): string {
    const parts: string[] = [];
    for (const part of (path.startsWith("/") ? path : `${this.folder}/${path}`).split("/")) {
      if (part === "..") parts.pop();
      else if (part !== "" && part !== ".") parts.push(part);
    }
    return parts.map((part) => `/${part}`).join("");
  }

  #isFolder(name: string): boolean {
    return (
      name === "" || name.startsWith("/tmp") || [...this.#files.keys()].some((other) => other.startsWith(`${name}/`))
    );
  }
}

function stat(size: number, folder: boolean) {
  return {
    dev: 0,
    ino: 0,
    mode: folder ? folderMode : fileMode,
    nlink: 1,
    uid: 0,
    gid: 0,
    rdev: 0,
    size,
    blksize: 4096,
    blocks: Math.ceil(size / 512),
    atimeMs: 0,
    mtimeMs: 0,
    ctimeMs: 0,
    isDirectory: () => folder,
  };
}

function failure(code: string): Error {
  return Object.assign(new Error(code), { code });
}
