// Keeps the end of a Go program's output, to explain why the program ended. Go prints through
// window.fs.writeSync, which wasm_exec.js defines.

/** The longest line, in characters. The rest of a line is dropped. */
const longest = 1000;

/** Keeps the last lines that a program printed. If it panics, the first lines of the panic say what
 * happened, and the rest says where. So the first lines of the panic are kept, and the last lines
 * before it. */
export class LastLines {
  /** Number of lines that were dropped. */
  dropped = 0;
  private readonly decoder = new TextDecoder();
  private before: string[] = [];
  private dying: string[] = [];
  private partial = "";

  /** kept is the number of lines to keep before a panic, and also that from the panic on. */
  constructor(private readonly kept: number) {}

  /** Adds output of the program. */
  add(data: Uint8Array): void {
    const lines = (this.partial + this.decoder.decode(data, { stream: true })).split("\n");
    this.partial = lines.pop()!.slice(0, longest);
    for (const line of lines) this.line(line.slice(0, longest));
  }

  private line(line: string): void {
    if (/^(panic|fatal error):/.test(line)) {
      for (const earlier of this.dying) this.keep(earlier);
      this.dying = [line];
    } else if (this.dying.length === 0) {
      this.keep(line);
    } else if (this.dying.length < this.kept) {
      this.dying.push(line);
    } else {
      this.dropped++;
    }
  }

  private keep(line: string): void {
    this.before.push(line);
    if (this.before.length > this.kept) {
      this.before.shift();
      this.dropped++;
    }
  }

  /** Returns all lines that are kept. */
  lines(): string[] {
    return [...this.before, ...this.last(this.dying)];
  }

  /** Returns the panic or, without one, the last lines. */
  lastWords(): string[] {
    return this.last(this.dying.length > 0 ? this.dying : this.before);
  }

  private last(lines: readonly string[]): string[] {
    return this.partial === "" ? [...lines] : [...lines, this.partial];
  }
}

/** Collects the program's output. If console is true, the browser's console shows it, too. */
export function keepOutput(kept: number, console: boolean): LastLines {
  const output = new LastLines(kept);
  const files = window.fs;
  if (!files) return output;
  const write = files.writeSync;
  files.writeSync = (fd, data) => {
    output.add(data);
    return console ? write.call(files, fd, data) : data.length;
  };
  return output;
}
