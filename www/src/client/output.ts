// Keeps the tail of a Go program's output, to explain why it exited. Go prints through window.fs.writeSync, which
// wasm_exec.js defines.

/** The longest line, in characters. The rest of a line is dropped. */
const maxLineLength = 1000;

/**
 * Keeps the last lines that a program printed. After a panic it keeps the panic's first lines, which say what
 * happened, and the last lines before it.
 */
export class LastLines {
  /** Number of lines that were dropped. */
  dropped = 0;
  private readonly decoder = new TextDecoder();
  private before: string[] = [];
  private panic: string[] = [];
  private partial = "";

  /** `kept` is the maximum number of lines to keep before a panic, and also the maximum for the panic itself. */
  constructor(private readonly kept: number) {}

  /** Adds output of the program. */
  add(data: Uint8Array): void {
    const lines = (this.partial + this.decoder.decode(data, { stream: true })).split("\n");
    this.partial = lines.pop()!.slice(0, maxLineLength);
    for (const line of lines) this.line(line.slice(0, maxLineLength));
  }

  private line(line: string): void {
    if (/^(panic|fatal error):/.test(line)) {
      for (const earlier of this.panic) this.keep(earlier);
      this.panic = [line];
    } else if (this.panic.length === 0) {
      this.keep(line);
    } else if (this.panic.length < this.kept) {
      this.panic.push(line);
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
    return [...this.before, ...this.last(this.panic)];
  }

  /** Returns the lines of the panic or, if there was no panic, the last lines of output. */
  lastWords(): string[] {
    return this.last(this.panic.length > 0 ? this.panic : this.before);
  }

  private last(lines: readonly string[]): string[] {
    return this.partial === "" ? [...lines] : [...lines, this.partial];
  }
}

/** Collects the program's output. If `console` is true, the output also goes to the browser's console. */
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
