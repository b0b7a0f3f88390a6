// The editor's keys, which are those of VS Code, and the dialog that lists them. page.ts binds the keys that also work
// outside the editor.

import * as cm from "../../../vendor/codemirror.mjs";
import { h } from "../../ui/dom";
import { showDialog } from "../../ui/dialogs";

export interface Commands {
  format(): unknown;
  goToDefinition(): unknown;
  goBack(): void;
  quickFix(): void;
  listReferences(): unknown;
  rename(): unknown;
}

/** For this many milliseconds after Escape, Tab leaves the editor. CodeMirror itself uses the same time. */
const leavingTime = 2000;

const isMac = /Mac|iPad/.test(navigator.platform);

/** Returns a text with its key names replaced by their Mac equivalents. */
export function withMacKeys(text: string): string {
  return isMac ? text.replace(/Ctrl-(?!Space|G\b|Minus)/g, "Cmd-").replaceAll("Alt-", "Option-") : text;
}

const listed: readonly [keys: string, action: string][] = [
  ["Ctrl-Enter", "Run the tests"],
  ["Ctrl-Space", "List completions; Enter or Tab accepts one"],
  ["hover, Ctrl-K Ctrl-I", "Show a name's type and comment"],
  ["Ctrl-Shift-Space", "Show the signature of a call"],
  ["F12, Ctrl-click", "Go to the definition"],
  [isMac ? "Ctrl-Minus" : "Alt-Left", "Go back"],
  ["Shift-F12", "List the references to a name"],
  ["F2", "Rename a name in all files"],
  ["Ctrl-G", "Go to a line"],
  ["F8", "Go to the next error"],
  ["F10, Shift-F10, F11", "In the debugger, step forward, back, or into a call"],
  ["Ctrl-.", "Correct the error in this line"],
  ["Ctrl-F", "Find and replace in this file"],
  ["Ctrl-Shift-F", "Search in all files"],
  ["Ctrl-S, Shift-Alt-F", "Run gofmt and organize imports"],
  ["Ctrl-/", "Comment lines in or out"],
  ["Alt-Up, Alt-Down", "Move lines"],
  ["Ctrl-D, Alt-click", "Select the next occurrence; add a cursor"],
  ["Esc, then Tab", "Leave the editor"],
];

export function showKeys(): void {
  showDialog(
    "The editor's keys",
    "editor-keys",
    h(
      "table",
      { role: "presentation" },
      ...listed.map(([keys, action]) => h("tr", {}, h("td", {}, h("b", {}, withMacKeys(keys))), h("td", {}, action))),
    ),
  );
}

/** Returns the focus to the editor when "Go to line" closes. CodeMirror does that only outside a shadow root. */
function focusAfterDialog(): cm.Extension {
  let wasOpen = false;
  return cm.EditorView.updateListener.of(({ view }) => {
    const isOpen = view.dom.querySelector(".cm-dialog") !== null;
    if (wasOpen && !isOpen && document.activeElement === document.body) view.focus();
    wasOpen = isOpen;
  });
}

export function keys(commands: Commands): cm.Extension {
  const handled = (command: () => unknown) => () => {
    command();
    return true;
  };
  return [
    focusAfterDialog(),
    cm.EditorView.clickAddsSelectionRange.of(({ altKey }) => altKey),
    // CodeMirror lets Tab leave only after an Escape that had nothing else to do, such as to clear the selection.
    cm.EditorView.domEventObservers({
      keydown({ key }, view) {
        if (key === "Escape") view.setTabFocusMode(leavingTime);
      },
    }),
    cm.EditorView.domEventHandlers({
      keydown({ key, code, altKey, shiftKey, ctrlKey, metaKey }) {
        // On a Mac, Shift-Alt-F produces the character Ï, which CodeMirror's keymaps treat as text input.
        const isF = key > "~" ? code === "KeyF" : key.toLowerCase() === "f";
        if (!isF || !altKey || !shiftKey || ctrlKey || metaKey) return false;
        commands.format();
        return true;
      },
      mousedown(event, view) {
        const anchor = (event.ctrlKey || event.metaKey) && event.button === 0 ? view.posAtCoords(event) : null;
        if (anchor === null) return false;
        view.dispatch({ selection: { anchor } });
        view.focus();
        commands.goToDefinition();
        return true;
      },
    }),
    cm.keymap.of([
      { key: "F1", run: handled(showKeys) },
      { key: "F12", run: handled(() => commands.goToDefinition()), shift: handled(() => commands.listReferences()) },
      { key: "F2", run: handled(() => commands.rename()) },
      { key: "Alt-ArrowLeft", mac: "Ctrl--", run: handled(() => commands.goBack()) },
      { key: "Mod-.", run: handled(() => commands.quickFix()) },
      { key: "Ctrl-g", run: cm.gotoLine },
      { key: "Ctrl-h", mac: "Cmd-Alt-f", run: cm.openSearchPanel },
      { key: "Tab", run: (view) => !view.state.readOnly && cm.insertTab(view), shift: cm.indentLess },
      ...cm.defaultKeymap,
      ...cm.historyKeymap,
      ...cm.searchKeymap,
      ...cm.lintKeymap,
    ]),
  ];
}
