// The tooltips that describe the name under the mouse, and the signature of the call at the cursor.

import * as cm from "../../../vendor/codemirror.mjs";
import { h } from "../../ui/dom";
import { withMacKeys } from "./keys";
import type { Language } from "./language";
import type { Signature } from "./language-json";

/** Renders a doc comment. Paragraphs are rewrapped, but indented lines, such as examples, are preserved. */
export function documentation(text: string): HTMLElement {
  return h(
    "div",
    { class: "doc" },
    text.replace(/^(\S.*)(?:\n\S.*)+/gm, (lines) => lines.replaceAll("\n", " ")),
  );
}

function tooltip(code: (string | Node)[], doc: string): { dom: HTMLElement } {
  // translate="no" keeps browsers from translating the code, and the status role makes screen readers announce it.
  const dom = h("div", { class: "about", role: "status" }, h("code", { translate: "no" }, ...code));
  if (doc) dom.append(documentation(doc));
  return { dom };
}

async function describe(
  language: Language,
  file: string,
  state: cm.EditorState,
  position: number,
): Promise<cm.Tooltip | null> {
  const word = state.wordAt(position);
  const found = word && (await language.ask("describe", file, position).catch(() => null));
  if (!word || !found) return null;
  const { dom } = tooltip([found.declaration], found.doc),
    { position: declared } = found;
  if (declared) dom.append(h("small", {}, `${withMacKeys("F12 or Ctrl-click")}: ${declared.file}:${declared.line}`));
  return { pos: word.from, end: word.to, above: true, create: () => ({ dom }) };
}

/**
 * The tooltip that showHover is opening. The hover source must return it synchronously: on any update of the editor,
 * CodeMirror drops a pending tooltip and asks again at the position of the mouse.
 */
let opening: cm.Tooltip | null | undefined;

/** Describes the name at the cursor until the cursor moves. */
export async function showHover(view: cm.EditorView, language: Language, file: string): Promise<void> {
  const { state } = view,
    { head } = state.selection.main;
  const found = await describe(language, file, state, head);
  if (view.state.doc !== state.doc || view.state.selection.main.head !== head) return;
  const until = ({ docChanged, selection }: cm.Transaction) => docChanged || selection !== undefined;
  opening = found;
  cm.activateHover(view, head, 1, { until });
  opening = undefined;
}

export function hover(language: Language, file: string): cm.Extension {
  const source = ({ state }: cm.EditorView, position: number) => {
    if (opening !== undefined) return opening;
    return language.started ? describe(language, file, state, position) : null;
  };
  const byKeyboard = (view: cm.EditorView) => {
    void showHover(view, language, file);
    return true;
  };
  const close = (view: cm.EditorView) => {
    view.dispatch({ effects: [cm.closeHoverTooltips, setSignature.of(null)] });
    return false; // pass Escape on, because it also lets Tab leave the editor
  };
  return [
    cm.hoverTooltip(source, { hideOnChange: true }),
    cm.keymap.of([
      { key: "Mod-k Mod-i", run: byKeyboard },
      { key: "Escape", run: close },
    ]),
  ];
}

const setSignature = cm.StateEffect.define<cm.Tooltip | null>();

const shownSignature = cm.StateField.define<cm.Tooltip | null>({
  create: () => null,
  update(shown, { effects, changes, docChanged }) {
    for (const effect of effects) if (effect.is(setSignature)) return effect.value;
    return shown && docChanged ? { ...shown, pos: changes.mapPos(shown.pos) } : shown;
  },
  provide: (field) => cm.showTooltip.from(field),
});

function signatureTooltip({ name, parameters, results, doc, active }: Signature, pos: number): cm.Tooltip {
  const list = parameters.flatMap((text, i) => [i > 0 ? ", " : "", i === active ? h("b", {}, text) : text]);
  const [summary = ""] = doc.split("\n\n");
  return { pos, above: true, create: () => tooltip([`${name}(`, ...list, `) ${results}`], summary) };
}

/** Shows the signature after an opening parenthesis or a comma, and on Ctrl-Shift-Space, until the cursor leaves the
 * call. */
export function signatureHelp(language: Language, file: string): cm.Extension {
  let asking = false;
  // One request is in flight at a time, so that fast typing builds up no queue.
  const show = async (view: cm.EditorView): Promise<void> => {
    if (asking) return;
    asking = true;
    const { doc, selection } = view.state,
      { head } = selection.main;
    const found = await language.ask("signature", file, head).catch(() => null);
    asking = false;
    if (language.files.open !== file || !view.hasFocus) return;
    if (view.state.doc !== doc || view.state.selection.main.head !== head) return show(view);
    const line = doc.lineAt(head),
      callee = found ? line.text.lastIndexOf(`${found.name}(`, head - line.from) : -1;
    view.dispatch({
      effects: setSignature.of(found && signatureTooltip(found, callee < 0 ? head : line.from + callee)),
    });
  };
  const follow = ({ view, state, docChanged, selectionSet, focusChanged, transactions }: cm.ViewUpdate) => {
    const { head } = state.selection.main,
      shown = state.field(shownSignature) !== null;
    const opens =
      language.started &&
      transactions.some((each) => each.isUserEvent("input.type")) &&
      /[(,]/.test(state.doc.sliceString(head - 1, head));
    if (shown && focusChanged && !view.hasFocus) view.dispatch({ effects: setSignature.of(null) });
    else if (opens || (shown && (docChanged || selectionSet))) void show(view);
  };
  const run = (view: cm.EditorView) => {
    void show(view);
    return true;
  };
  return [shownSignature, cm.EditorView.updateListener.of(follow), cm.keymap.of([{ key: "Mod-Shift-Space", run }])];
}
