// Source files and compile errors.

export interface SourceFile {
  name: string;
  text: string;
}

/** Returns the folder of a file with its final slash, or "". */
export function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

/** Returns the name in the first package clause of the files, or undefined if none has one. */
export function packageName(files: readonly SourceFile[]): string | undefined {
  for (const { text } of files) {
    const name = /^\s*package\s+(\w+)/m.exec(text)?.[1];
    if (name) return name;
  }
  return undefined;
}

/** A compile error. `file` is "" if the error is not in one of the student's files. */
export interface Problem {
  file: string;
  line: number;
  column: number;
  /** The compiler's message. */
  message: string;
  /** An explanation for people who are new to Go; empty if the lab has none. */
  plain: string;
  /** The path of a package that the file has to import: see imports.ts. */
  lacks?: string;
  /** The misspelled name at the error, and the text to put in its place: see corrections.ts. */
  correction?: { name: string; replacement: string };
}
