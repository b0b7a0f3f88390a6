// Source files and compile errors.

export interface SourceFile {
  name: string;
  text: string;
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
