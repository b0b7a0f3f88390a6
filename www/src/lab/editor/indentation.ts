// Connects indent.ts to CodeMirror.

import * as cm from "../../../vendor/codemirror.mjs";
import { indentAfter } from "./indent";

/** Gives text that is typed into an empty line, such as an unfilled gap, the indentation of the comment above. */
function indentBelowComment(view: cm.EditorView, from: number, to: number, text: string): boolean {
  const { doc } = view.state;
  if (from === 0 || from !== to || doc.lineAt(from).text !== "" || !/^[^\s}]/.test(text)) return false;
  const indent = /^\s+(?=\/\/)/.exec(doc.lineAt(from - 1).text)?.[0];
  if (!indent) return false;
  const insert = indent + text;
  view.dispatch({ changes: { from, insert }, selection: { anchor: from + insert.length }, scrollIntoView: true });
  return true;
}

export const indentation: cm.Extension = [
  cm.indentUnit.of("\t"),
  cm.EditorState.tabSize.of(4),
  cm.indentOnInput(),
  // The Go language package reindents after "default", which until its colon can be the start of a name.
  cm.EditorState.languageData.of(() => [{ indentOnInput: /^\s*default:$/ }]),
  cm.EditorView.inputHandler.of(indentBelowComment),
  cm.indentService.of((context, position) => {
    const { from } = context.lineAt(position),
      tabs = indentAfter(context.state.doc.sliceString(0, from), context.textAfterPos(from));
    return tabs === null ? null : tabs * context.unit;
  }),
];
