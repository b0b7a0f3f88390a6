// Source files and compile errors.

export interface SourceFile {
  name: string;
  text: string;
}

/** An error that the compiler reports. Without a file it concerns all files. */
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
