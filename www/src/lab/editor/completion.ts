// Completes names while the student types, and on Ctrl-Space.

import * as cm from "../../../vendor/codemirror.mjs";
import { placeOfImport } from "./imports";
import type { Language } from "./language";
import type { Completion } from "./language-json";
import { postponer } from "./postponed-completion";
import { documentation } from "./tooltips";

/** Matches the name before the cursor, which may be empty. */
const nameBefore = /[\p{L}\p{N}_]*$/u;

export function completion(language: Language, file: string): cm.Extension {
  const postpone = postponer(language);
  const source: cm.CompletionSource = async (context) => {
    const { state, pos, explicit } = context;
    const typed = typedAt(state, pos),
      from = pos - typed.length;
    const afterDot = state.doc.sliceString(from - 1, from) === ".";
    if (!explicit && typed === "" && !afterDot) return null;
    if (postpone(context)) return null;
    const found = await language.ask("complete", file, pos).catch(() => null);
    return found && { from, options: found.map(option), validFor: /^(?:[\p{L}_][\p{L}\p{N}_]*)?$/u };
  };
  return [
    // This keymap takes precedence over the keymap of cm.autocompletion.
    cm.Prec.highest(
      cm.keymap.of([
        { key: "Tab", run: cm.acceptCompletion },
        { key: "Enter", run: closeIfTyped },
      ]),
    ),
    // After Ctrl-Space, CodeMirror would open the list again after every character, even a space.
    cm.EditorView.domEventHandlers({
      keydown({ key, ctrlKey }, view) {
        if (!ctrlKey && /^[^\p{L}\p{N}_]$/u.test(key)) cm.closeCompletion(view);
        return false;
      },
    }),
    cm.autocompletion({
      override: [cm.ifNotIn(["LineComment", "BlockComment", "String", "Rune", "Number"], source)],
      activateOnTypingDelay: 0,
      icons: false,
      maxRenderedOptions: 20, // the list is redrawn on every keystroke
    }),
  ];
}

const isCallable = (kind: string) => kind === "function" || kind === "method";

function typedAt({ doc }: cm.EditorState, position: number): string {
  return nameBefore.exec(doc.sliceString(doc.lineAt(position).from, position))![0];
}

/** Lets Enter start a new line after a name that is already complete, such as return. */
function closeIfTyped(view: cm.EditorView): boolean {
  const { state } = view;
  const selected = cm.selectedCompletion(state);
  if (selected?.label === typedAt(state, state.selection.main.head) && !isCallable(selected.type ?? ""))
    cm.closeCompletion(view);
  return false;
}

function option({ name, kind, type, doc, rank, key, import: lacks }: Completion): cm.Completion {
  return {
    label: name,
    type: kind,
    boost: rank,
    ...(type && { detail: type }),
    ...(doc && { info: () => documentation(doc) }),
    apply(view, _, from, to) {
      const next = view.state.doc.sliceString(to, to + 1),
        call = isCallable(kind) && next !== "(",
        noArguments = call && type?.startsWith("func()");
      const insert = name + (noArguments ? "()" : key && next !== ":" ? ": " : "");
      const { at, add } = lacks ? placeOfImport(view.state.doc.toString(), lacks) : { at: 0, add: "" };
      view.dispatch({
        changes: [
          { from: at, insert: add },
          { from, to, insert },
        ],
        selection: { anchor: from + add.length + insert.length },
        userEvent: "input.complete",
        scrollIntoView: true,
      });
      if (call && !noArguments) openCall(view);
    },
  };
}

/** Adds parentheses as if the student had typed "(", which also shows the function's signature. */
function openCall(view: cm.EditorView): void {
  const from = view.state.selection.main.head;
  const pair = { changes: { from, insert: "()" }, selection: { anchor: from + 1 }, userEvent: "input.type" };
  view.dispatch(cm.insertBracket(view.state, "(") ?? pair);
}
