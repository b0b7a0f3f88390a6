// Closes brackets and quotes as the student types.

import * as cm from "../../../vendor/codemirror.mjs";
import { distanceToCloser } from "./closers";

function skipCloser(view: cm.EditorView, from: number, to: number, typed: string): boolean {
  const { doc, selection, readOnly } = view.state;
  if (readOnly || from !== to || selection.ranges.length > 1 || !/^[)\]}]$/.test(typed)) return false;
  const distance = distanceToCloser(doc.toString(), from, typed);
  if (distance === undefined) return false;
  // If the closing bracket is on a later line, delete the blank line that the cursor is on.
  const end = from + distance,
    removed = distance > 0 ? { from: doc.lineAt(from).from, to: doc.lineAt(end).from } : { from, to };
  view.dispatch({
    changes: removed,
    selection: { anchor: end + 1 - (removed.to - removed.from) },
    userEvent: "input.type",
    scrollIntoView: true,
  });
  return true;
}

export const brackets: cm.Extension = [
  cm.bracketMatching(),
  cm.EditorView.inputHandler.of(skipCloser),
  cm.closeBrackets(),
  cm.keymap.of(cm.closeBracketsKeymap),
];
