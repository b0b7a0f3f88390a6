// The types of a student's work, as work-store.ts and spare-copy.ts store it.

import type { EditedFile } from "../editor/files";
import type { KeptGaps } from "../gaps/gaps";
import type { StoredResult } from "../run/test-runs";
import type { LinkedCode } from "./linked-code";

export interface Work {
  files: EditedFile[];
  open: string;
  /** The folder of the active service. Older versions kept only one service, and did not store this. */
  service?: string;
  /** The results of the tests. */
  results: StoredResult[];
  /** The id of the test whose result is shown, or "". Older versions did not store it. */
  selected?: string;
  /** The progress in the gaps. Older versions did not store it. */
  gaps?: KeptGaps;
  /** The time at which all files were last replaced, in ms since 1970, and the notice that was shown. */
  replaced?: { at: number; words: string };
  /** The code that came from links. Older versions did not store it. */
  linked?: LinkedCode;
}

/** The stored work, and the id of the page that stored it. */
export interface Stored extends Work {
  page: number;
  /** The id of the first save into the empty store. Older versions did not store it. */
  firstSave?: number;
  /** The ids of the latest saves, by which a page finds out whether a save before its reload has completed. */
  saves?: number[];
  /** The latest conflict between two tabs. */
  conflict?: { id: number; files: string[] };
  /** When the files last changed, in ms since 1970. Older versions did not store it. */
  editedAt?: number;
}
