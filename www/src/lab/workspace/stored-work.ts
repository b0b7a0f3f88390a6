// The types of a student's work, as work-store.ts and spare-copy.ts store it. migrate.ts reads its earlier forms.

import type { EditedFile } from "../editor/files";
import type { KeptGaps } from "../gaps/gaps";
import type { StoredResult } from "../run/test-runs";
import type { LinkedCode } from "./linked-code";
import type { Marks } from "./outside";

export interface Work {
  files: EditedFile[];
  open: string;
  /** The folder of the active service. If it is unset, the files decide. */
  service?: string;
  /** The results of the tests. */
  results: StoredResult[];
  /** The id of the test whose result is shown, or "". */
  selected: string;
  /** The progress in the gaps. If it is unset, it is derived from the code: see Gaps.restore. */
  gaps?: KeptGaps;
  /** The time at which all files were last replaced, in ms since 1970, and the notice that was shown. */
  replaced?: { at: number; words: string };
  /** The code that came from links. */
  linked: LinkedCode;
  outside?: Marks | undefined;
}

/** The stored work, and the id of the page that stored it. */
export interface Stored extends Work {
  page: number;
  /** The id of the first save into the empty store, or 0 if that is not known. */
  firstSave: number;
  /** The id of each recent page's latest save, which shows whether that has completed, after the page has unloaded. */
  saves: number[];
  /** The latest conflict between two tabs. */
  conflict?: { id: number; files: string[] };
  /** When the files last changed, in ms since 1970, if that is known. */
  editedAt?: number;
}
