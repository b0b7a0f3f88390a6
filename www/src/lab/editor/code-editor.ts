// <code-editor> shows the student's files in CodeMirror, one at a time. CodeMirror lives in a shadow root, the only
// place where the page's content security policy allows its styles.

import * as cm from "../../../vendor/codemirror.mjs";
import { button, h, set } from "../../ui/dom";
import type { EditedFile, Files, Position } from "./files";
import type { Problem } from "./source";

/** The description of the editor for screen readers. */
const label = "Go code. Tab indents; press Escape and then Tab to leave.";

/** On a phone the editor is read-only, because the on-screen keyboard would leave no room for the code. */
const onPhone = matchMedia("(pointer: coarse) and (max-width: 760px)");

/** In a narrower window nearly every line would wrap, so the code scrolls sideways instead. */
const wrapsLines = matchMedia("(min-width: 761px)");

const fields = { history: cm.historyField };

const highlighting = cm.HighlightStyle.define([
  { tag: cm.tags["comment"], color: "var(--soft)" },
  { tag: cm.tags["keyword"], color: "var(--accent)", fontWeight: "600" },
  { tag: [cm.tags["string"], cm.tags["character"]], color: "var(--success)" },
  { tag: [cm.tags["number"], cm.tags["bool"], cm.tags["null"]], color: "var(--warning)" },
  { tag: [cm.tags.function(cm.tags.definition(cm.tags["variableName"]))], fontWeight: "600" },
]);

const theme = cm.EditorView.theme({
  "&": {
    height: "100%",
    fontSize: "var(--code, max(0.8rem, 13px))",
    background: "var(--surface)",
    color: "var(--ink)",
  },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.5" },
  // The padding lets the last lines scroll above the list of compile errors.
  ".cm-content": { caretColor: "var(--ink)", padding: "0.4rem 0 10rem" },
  ".cm-cursor": { borderLeftColor: "var(--ink)", borderLeftWidth: "2px" },
  ".cm-gutters": { background: "var(--sunken)", color: "var(--soft)", border: "none" },
  ".cm-activeLine, .cm-activeLineGutter": { background: "color-mix(in srgb, var(--accent) 8%, transparent)" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    background: "color-mix(in srgb, var(--accent) 28%, transparent)",
  },
  ".cm-matchingBracket, &.cm-focused .cm-matchingBracket": {
    background: "color-mix(in srgb, var(--accent) 22%, transparent)",
    color: "inherit",
  },
  ".cm-panels, .cm-tooltip": { background: "var(--surface)", color: "var(--ink)", border: "1px solid var(--line)" },
  ".cm-diagnostic": { whiteSpace: "pre-wrap", maxWidth: "32rem", fontFamily: "system-ui, sans-serif" },
  ".cm-textfield, .cm-button": { background: "var(--sunken)", color: "var(--ink)", border: "1px solid var(--line)" },
});

export class CodeEditor extends HTMLElement {
  #files!: Files;
  #parts: readonly string[] = [];
  /** Each file's editor state and text, by name. */
  #states = new Map<string, { state: cm.EditorState; text: string }>();
  #view!: cm.EditorView;
  #open = "";
  #overlayHeight = 0;
  #tabs = h("div", { role: "tablist", "aria-label": "Files", class: "files", translate: "no" });

  /** Connects the editor to the files. The files in each folder of `parts` are listed apart from all others. */
  init(files: Files, parts: readonly string[]): void {
    this.#files = files;
    this.#parts = parts;
    const box = h("div", { class: "code" });
    this.append(this.#tabs, box);
    const root = box.attachShadow({ mode: "open" });
    this.#view = new cm.EditorView({ parent: root, root });
    root.addEventListener("beforeinput", (event) => this.#insertLines(event as InputEvent), { capture: true });
    files.replaced.on(() => {
      this.#states = new Map(files.loaded.map((file) => [file.name, { state: this.#state(file), text: file.text }]));
      this.#open = "";
    });
    files.changed.on(() => this.#draw());
    files.revealed.on((position) => this.#show(position));
    new ResizeObserver(() => this.#scrollToTab(this.#tabs.querySelector<HTMLElement>("[aria-selected=true]"))).observe(
      this.#tabs,
    );
  }

  override focus(): void {
    if (!onPhone.matches) this.#view.focus(); // a phone would scroll away from the result
  }

  /** True if the files cannot be edited here. */
  get readOnly(): boolean {
    return this.#files.readOnly || onPhone.matches;
  }

  /** The files to store, with their cursors and undo histories. */
  get edited(): EditedFile[] {
    this.#saveViewState();
    return [...this.#states].map(([name, { state, text }]) => ({ name, text, editor: state.toJSON(fields) }));
  }

  /** Applies changes to the files that were made outside the editor. */
  #draw(): void {
    this.#saveViewState();
    for (const { name, text } of this.#files.list) {
      const old = this.#states.get(name);
      if (old?.text === text) continue;
      if (!old) {
        this.#states.set(name, { state: this.#state({ name, text }), text });
        continue;
      }
      const changes = minimalChange(old.text, text);
      old.text = text;
      if (name === this.#open) this.#view.dispatch({ changes });
      else old.state = old.state.update({ changes }).state;
    }
    this.#drawTabs();
    const { open } = this.#files,
      shown = this.#states.get(open);
    if (open === this.#open || !shown) return;
    this.#open = open;
    this.#view.setState(shown.state);
    this.#drawTabs();
    const { head } = this.#view.state.selection.main;
    this.#view.scrollDOM.scrollTop = 0;
    if (head > 0) this.#reveal(head);
  }

  #show({ line, column = 1, length = 0 }: Position): void {
    if (line < 1) return;
    const at = this.#view.state.doc.line(Math.min(line, this.#view.state.doc.lines));
    const anchor = Math.min(at.from + column - 1, at.to);
    this.#view.dispatch({ selection: { anchor, head: Math.min(anchor + length, at.to) } });
    this.#reveal(anchor);
    this.#view.focus();
  }

  /** Scrolls to an offset. CodeMirror only estimates the height of lines that it has not rendered, so it scrolls again
   * after rendering them. */
  #reveal(at: number): void {
    const reveal = () => {
      if (at <= this.#view.state.doc.length)
        this.#view.dispatch({ effects: cm.EditorView.scrollIntoView(at, { y: "center" }) });
    };
    reveal();
    requestAnimationFrame(reveal);
  }

  /** Keeps the cursor above an overlay of this height at the bottom of the editor. */
  setOverlayHeight(height: number): void {
    if (height === this.#overlayHeight) return;
    this.#overlayHeight = height;
    if (height > 0)
      this.#view.dispatch({
        effects: cm.EditorView.scrollIntoView(this.#view.state.selection.main.head, { y: "nearest" }),
      });
  }

  /** Underlines compile errors, and marks the tabs of their files. */
  mark(problems: readonly Problem[]): void {
    this.#saveViewState();
    for (const [name, { state, text }] of this.#states) {
      const found = problems
        .filter((problem) => problem.file === name)
        .map((problem): cm.Diagnostic => {
          const line = state.doc.line(Math.max(1, Math.min(problem.line, state.doc.lines)));
          const from = Math.min(line.from + problem.column - 1, line.to);
          const word = /^\w+/.exec(line.text.slice(from - line.from))?.[0].length ?? 1;
          return {
            from,
            to: Math.min(from + word, line.to),
            severity: "error",
            message: problem.plain ? `${problem.plain}\n\n${problem.message}` : problem.message,
          };
        });
      const marked = cm.setDiagnostics(state, found);
      if (name === this.#open) this.#view.dispatch(marked);
      else this.#states.set(name, { state: state.update(marked).state, text });
    }
    for (const tab of this.#tabs.children)
      set(
        tab,
        "data-wrong",
        problems.some((problem) => problem.file === tab.textContent),
      );
  }

  #saveViewState(): void {
    const open = this.#states.get(this.#open);
    if (open) open.state = this.#view.state;
  }

  /** Inserts several lines that an input method, such as dictation, delivers at once. The browser's own editing needs
   * inline styles for that, which the content security policy blocks, and can lose line breaks elsewhere in the
   * file. */
  #insertLines(event: InputEvent): void {
    const inCode = (event.target as Element).closest(".cm-content");
    if (!inCode || event.inputType !== "insertText" || !event.data?.includes("\n") || !event.cancelable) return;
    event.preventDefault();
    const { from, to } = this.#view.state.selection.main;
    const insert = event.data.replace(/\r\n?/g, "\n");
    this.#view.dispatch({
      changes: { from, to, insert },
      selection: { anchor: from + insert.length },
      scrollIntoView: true,
    });
  }

  #typed(text: string): void {
    this.#states.get(this.#open)!.text = text;
    this.#files.write(this.#open, text);
  }

  #drawTabs(): void {
    const names = [...this.#states.keys()];
    if (names.join() !== [...this.#tabs.children].map((tab) => tab.textContent).join()) {
      this.#tabs.replaceChildren(
        ...names.map((name) =>
          button(
            name,
            () => {
              this.#files.choose(name);
              this.#view.focus();
            },
            { role: "tab", class: "quiet" },
          ),
        ),
      );
    }
    const partOf = (name: string) => this.#parts.find((folder) => name.startsWith(`${folder}/`));
    for (const tab of this.#tabs.children)
      set(tab, "data-other-part", !this.#files.readOnly && partOf(tab.textContent!) !== partOf(this.#open));
    for (const tab of this.#tabs.children) {
      const open = tab.textContent === this.#open;
      if (open && tab.getAttribute("aria-selected") !== "true") this.#scrollToTab(tab as HTMLElement);
      set(tab, "aria-selected", String(open));
    }
  }

  /** Scrolls the tab strip, but not the page, until a tab is visible. */
  #scrollToTab(tab: HTMLElement | null): void {
    if (!tab) return;
    const { offsetLeft, offsetWidth } = tab;
    const left = offsetLeft - this.#tabs.offsetLeft;
    const { clientWidth, scrollLeft } = this.#tabs;
    if (left < scrollLeft || left + offsetWidth > scrollLeft + clientWidth)
      this.#tabs.scrollLeft = left - (clientWidth - offsetWidth) / 2;
  }

  #state(file: EditedFile): cm.EditorState {
    const extensions: cm.Extension = [
      cm.lineNumbers(),
      wrapsLines.matches ? cm.EditorView.lineWrapping : [],
      cm.EditorView.inputHandler.of(indentBelowComment),
      cm.highlightActiveLine(),
      cm.highlightActiveLineGutter(),
      cm.highlightSpecialChars(),
      cm.drawSelection(),
      cm.EditorView.scrollMargins.of(() => ({ bottom: this.#overlayHeight })),
      cm.history(),
      cm.indentOnInput(),
      cm.bracketMatching(),
      cm.search({ top: true }),
      cm.lintGutter(),
      cm.goLanguage,
      cm.syntaxHighlighting(highlighting),
      cm.indentUnit.of("\t"),
      cm.EditorState.tabSize.of(4),
      theme,
      cm.keymap.of([...cm.defaultKeymap, ...cm.historyKeymap, ...cm.searchKeymap, ...cm.lintKeymap, cm.indentWithTab]),
      cm.EditorView.contentAttributes.of({ "aria-label": label, autocapitalize: "off", spellcheck: "false" }),
      cm.EditorState.readOnly.of(this.readOnly),
      cm.EditorView.editable.of(!this.readOnly),
      cm.EditorView.updateListener.of((update) => {
        if (update.docChanged) this.#typed(this.#view.state.doc.toString());
      }),
    ];
    if (file.editor) {
      try {
        return cm.EditorState.fromJSON(file.editor, { extensions }, fields);
      } catch {
        // Another version of the editor wrote this state. Only the text is used.
      }
    }
    return cm.EditorState.create({ doc: file.text, extensions });
  }
}

/** Indents text typed into an empty line like the comment above it. An empty gap is such a line. */
function indentBelowComment(view: cm.EditorView, from: number, to: number, text: string): boolean {
  const { doc } = view.state;
  if (from === 0 || from !== to || doc.lineAt(from).text !== "" || !/^[^\s}]/.test(text)) return false;
  const indent = /^\s+(?=\/\/)/.exec(doc.lineAt(from - 1).text)?.[0];
  if (!indent) return false;
  const insert = indent + text;
  view.dispatch({ changes: { from, insert }, selection: { anchor: from + insert.length }, scrollIntoView: true });
  return true;
}

/** Returns the smallest single replacement that turns one text into another, which keeps the cursor in place. */
function minimalChange(old: string, now: string): { from: number; to: number; insert: string } {
  const most = Math.min(old.length, now.length);
  let from = 0,
    end = 0;
  while (from < most && old[from] === now[from]) from++;
  while (end < most - from && old[old.length - 1 - end] === now[now.length - 1 - end]) end++;
  return { from, to: old.length - end, insert: now.slice(from, now.length - end) };
}
