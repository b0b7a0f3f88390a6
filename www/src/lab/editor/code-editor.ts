// <code-editor> shows the student's files in CodeMirror, one at a time. CodeMirror lives in a shadow root, the only
// place where the page's content security policy allows its styles.

import * as cm from "../../../vendor/codemirror.mjs";
import { button, h, set } from "../../ui/dom";
import { Emitter } from "../../ui/emitter";
import { brackets } from "./brackets";
import { completion } from "./completion";
import { offsetOf } from "./corrections";
import type { EditedFile, Files, Position } from "./files";
import { withImport } from "./imports";
import { indentation } from "./indentation";
import { type Commands, keys } from "./keys";
import type { Language } from "./language";
import { SearchPanel } from "./search";
import type { Problem } from "../../coursework/source";
import { listReferences, renameSymbol } from "./symbols";
import { theme } from "./theme";
import { hover, showHover, signatureHelp } from "./tooltips";
import type { EditorElement } from "../../coursework/editor-element";

/** The description of the editor for screen readers. */
const label = "Go code. Tab indents; press Escape and then Tab to leave.";

/** On an upright phone the editor is read-only, because the on-screen keyboard would leave no room for the code. */
const onPhone = matchMedia("(pointer: coarse) and (max-width: 500px)");

/**
 * The time limit, in milliseconds, for diffing two texts. Beyond this limit the diff is coarser, which can move
 * the cursor.
 */
const maxDiffTime = 500;

/** The cursor stays this many pixels away from the edges, so that the lines around it are visible. */
const cursorMargin = { x: 5, y: 45 };

/** A compile error, and the change that corrects it, if one is known. */
export interface Marked extends Problem {
  fix: { name: string; apply(): void } | undefined;
}

const fields = { history: cm.historyField };

export class CodeEditor extends HTMLElement implements Commands, EditorElement {
  /** Emitted with the reason why a command has failed. */
  readonly failed = new Emitter<string>();
  /** Emitted for each edit of the open file. */
  readonly typed = new Emitter();
  /** Emitted when `readOnly` may have changed. */
  readonly readOnlyChanged = new Emitter();
  language!: Language;
  /** Returns a further extension for the file with the given name. */
  extensionFor: (name: string) => cm.Extension = () => [];
  #files!: Files;
  #search!: SearchPanel;
  #parts: readonly string[] = [];
  /** Each file's editor state and text, by name. */
  #states = new Map<string, { state: cm.EditorState; text: string }>();
  #view!: cm.EditorView;
  #open = "";
  #overlayHeight = 0;
  #marked: readonly Marked[] = [];
  /** The positions to which goBack returns, the most recent last. */
  #backStack: Position[] = [];
  #tabs = h("div", { role: "tablist", "aria-label": "Files", class: "files", translate: "no" });

  /** Connects the editor to the files. `parts` lists the folders whose files get their own group of tabs. */
  init(files: Files, parts: readonly string[], language: Language): void {
    this.language = language;
    this.#files = files;
    this.#search = new SearchPanel(files, () => this.focus());
    this.#parts = parts;
    const box = h("div", { class: "code" });
    const note = h(
      "p",
      { class: "too-narrow", hidden: !onPhone.matches },
      "The code is read-only on a screen this narrow. To edit it, use a tablet or a laptop.",
    );
    this.append(note, this.#search.element, this.#tabs, box);
    const root = box.attachShadow({ mode: "open" });
    this.#view = new cm.EditorView({ parent: root, root });
    root.addEventListener("beforeinput", (event) => this.#insertLines(event as InputEvent), { capture: true });
    files.replaced.on(() => {
      this.#load(files.loaded);
      this.#backStack = [];
    });
    onPhone.addEventListener("change", () => {
      note.hidden = !onPhone.matches;
      this.#load(this.edited);
      this.#draw();
      this.mark(this.#marked);
    });
    files.changed.on(() => this.#draw());
    files.revealed.on((position) => this.#show(position));
    new ResizeObserver(() => this.#scrollToTab(this.#tabs.querySelector<HTMLElement>("[aria-selected=true]"))).observe(
      this.#tabs,
    );
  }

  /** Makes a new editor state for each file. The next #draw shows the open one. */
  #load(files: readonly EditedFile[]): void {
    this.#states = new Map(files.map((file) => [file.name, { state: this.#state(file), text: file.text }]));
    this.#open = "";
    this.readOnlyChanged.emit();
  }

  override focus(): void {
    if (!onPhone.matches) this.#view.focus(); // on a phone, focusing would scroll away from the test result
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

  closeCompletion(): void {
    cm.closeCompletion(this.#view);
  }

  /** Opens the search in all files, for the selected text or else for the name at the cursor. */
  search(): void {
    const { state } = this.#view,
      { main } = state.selection,
      { from, to } = (main.from === main.to && state.wordAt(main.head)) || main;
    this.#search.open(state.doc.sliceString(from, to).split("\n")[0]!);
  }

  /**
   * Runs gofmt on the open file and organizes its imports, as a single undo step. If `quiet` is true, a syntax error is
   * not reported.
   */
  async format(quiet = false): Promise<void> {
    const file = this.#open,
      text = this.#files.read(file)!;
    if (this.readOnly || !file.endsWith(".go")) return;
    const result = await this.#command("format");
    if (result?.error && !quiet)
      this.failed.emit(`${file} cannot be formatted because of a syntax error in ${result.error}.`);
    if (!result || result.error || this.#files.read(file) !== text) return;
    const formatted = (result.missing ?? []).reduce(withImport, result.text);
    const changes = changesBetween(text, formatted);
    if (file === this.#open) this.#view.dispatch({ changes, annotations: cm.isolateHistory.of("full") });
    else this.#files.write(file, formatted);
  }

  /** Goes to the declaration of the name at the cursor. An imported name's declaration is shown in a tooltip
   * instead. */
  async goToDefinition(): Promise<void> {
    const { doc, selection } = this.#view.state,
      found = await this.#command("describe");
    if (!found || this.#view.state.doc !== doc || this.#view.state.selection.main.head !== selection.main.head) return;
    if (!found.position) return showHover(this.#view, this.language, this.#open);
    this.#backStack.push(this.#cursor);
    this.#files.reveal(found.position);
  }

  listReferences(): Promise<void> {
    return listReferences(this.language, this.#open, this.#view.state, this.#search).catch((error: unknown) =>
      this.failed.emit(`There are no references to list: ${(error as Error).message}.`),
    );
  }

  async rename(): Promise<void> {
    if (!this.readOnly) await renameSymbol(this.language, this.#open, this.#view.state);
    this.focus();
  }

  /** Returns to where the student was before going to a definition. */
  goBack(): void {
    const origin = this.#backStack.pop();
    if (origin) this.#files.reveal(origin);
  }

  /** Applies the correction of a compile error in the line of the cursor. */
  quickFix(): void {
    const { file, line } = this.#cursor;
    this.#marked.find((each) => each.fix && each.file === file && each.line === line)?.fix?.apply();
  }

  get #cursor(): Position {
    const { doc, selection } = this.#view.state,
      { number, from } = doc.lineAt(selection.main.head);
    return { file: this.#open, line: number, column: selection.main.head - from + 1 };
  }

  /** Queries the language service at the cursor, for a command that the student has invoked. */
  #command<K extends "format" | "describe">(kind: K) {
    return this.language.ask(kind, this.#open, this.#view.state.selection.main.head).catch((error: unknown) => {
      this.failed.emit(`This command is not available now: ${(error as Error).message}. Try it again.`);
      return null;
    });
  }

  /** Folds the text from a position to the end of a line. */
  fold({ file, line, column = 1 }: Position, lastLine: number): void {
    this.#update(file, ({ doc }) => ({
      effects: cm.foldEffect.of({ from: doc.line(line).from + column - 1, to: doc.line(lastLine).to }),
    }));
  }

  /** Applies a transaction to the state of a file, whether it is open or not. */
  #update(name: string, transaction: (state: cm.EditorState) => cm.TransactionSpec): void {
    const file = this.#states.get(name)!;
    if (name === this.#open) this.#view.dispatch(transaction(this.#view.state));
    else file.state = file.state.update(transaction(file.state)).state;
  }

  /** Updates the editor after the files were changed from outside it. */
  #draw(): void {
    this.#saveViewState();
    const { list } = this.#files,
      before = this.#states;
    const added = ({ name, text }: EditedFile) => {
      const renamed = [...before].find(([old, file]) => file.text === text && this.#files.read(old) === undefined);
      return { state: this.#state({ name, text, editor: renamed?.[1].state.toJSON(fields) }), text };
    };
    this.#states = new Map(list.map((file) => [file.name, before.get(file.name) ?? added(file)]));
    for (const { name, text } of list) {
      const old = this.#states.get(name)!;
      if (old.text === text) continue;
      const changes = changesBetween(old.text, text);
      old.text = text;
      this.#update(name, () => ({ changes }));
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
    if (head > 0) this.#reveal(head, true);
  }

  #show({ line, column = 1, length = 0, quiet }: Position): void {
    if (line < 1) return;
    const at = this.#view.state.doc.line(Math.min(line, this.#view.state.doc.lines));
    const anchor = Math.min(at.from + column - 1, at.to);
    this.#view.dispatch({ selection: { anchor, head: Math.min(anchor + length, at.to) } });
    this.#reveal(anchor, quiet);
    if (!quiet) this.#view.focus();
  }

  /**
   * Scrolls to an offset. CodeMirror only estimates the height of lines that it has not rendered, so this method
   * scrolls a second time in the next frame. On a phone, the page scrolls too, unless `keepsPage` is true.
   */
  #reveal(at: number, keepsPage = false): void {
    const reveal = () => {
      const { state, scrollDOM } = this.#view;
      if (at > state.doc.length) return;
      scrollDOM.scrollLeft = 0; // the debugger's values can be wider than the editor
      if (keepsPage) scrollDOM.scrollTop = this.#view.lineBlockAt(at).bottom - scrollDOM.clientHeight / 2;
      else this.#view.dispatch({ effects: cm.EditorView.scrollIntoView(at, { y: "center" }) });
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
  mark(problems: readonly Marked[]): void {
    this.#marked = problems;
    for (const [name, { text }] of this.#states) {
      const found = problems
        .filter((problem) => problem.file === name)
        .map((problem): cm.Diagnostic => {
          const from = offsetOf(text, problem);
          return {
            from,
            to: from + /^(?:\w+|.?)/u.exec(text.slice(from))![0].length,
            severity: "error",
            message: problem.plain ? `${problem.plain}\n\n${problem.message}` : problem.message,
            actions: problem.fix ? [problem.fix] : [],
          };
        });
      this.#update(name, (state) => cm.setDiagnostics(state, found));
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

  /**
   * Inserts multi-line text that an input method, such as dictation, delivers at once. The browser's default handling
   * needs inline styles, which the content security policy blocks, and it can lose line breaks elsewhere in the file.
   */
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
    this.typed.emit();
  }

  #drawTabs(): void {
    const names = [...this.#states.keys()];
    const partOf = (name: string) => this.#parts.find((folder) => name.startsWith(`${folder}/`));
    const tabOf = (name: string) => {
      const folder = partOf(name) ? `${partOf(name)}/` : "";
      const choose = () => {
        const unfolds = name === this.#open && this.hasAttribute("data-one-file") && !this.#tabs.matches(".unfolded");
        this.#files.choose(name);
        if (!this.#tabs.classList.toggle("unfolded", unfolds)) this.#view.focus();
      };
      const tab = button(name.slice(folder.length), choose, { role: "tab", class: "quiet" });
      tab.prepend(h("span", { class: "folder" }, folder));
      return tab;
    };
    if (names.join() !== [...this.#tabs.children].map((tab) => tab.textContent).join())
      this.#tabs.replaceChildren(...names.map(tabOf));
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
      // This listener comes first, because later ones ask the language service about the new text.
      cm.EditorView.updateListener.of((update) => {
        if (update.docChanged) this.#typed(this.#view.state.doc.toString());
        set(this, "data-completing", cm.selectedCompletion(update.state) !== null);
      }),
      cm.lineNumbers(),
      cm.EditorView.lineWrapping,
      indentation,
      cm.highlightActiveLine(),
      cm.highlightActiveLineGutter(),
      cm.highlightSpecialChars(),
      cm.drawSelection(),
      cm.EditorView.scrollMargins.of(() => ({ bottom: this.#overlayHeight })),
      cm.EditorView.cursorScrollMargin.of(cursorMargin),
      cm.EditorState.allowMultipleSelections.of(true),
      cm.highlightSelectionMatches(),
      cm.history(),
      brackets,
      cm.search({ top: true }),
      cm.lintGutter(),
      cm.goLanguage,
      cm.codeFolding(),
      theme,
      this.readOnly ? [] : [completion(this.language, file.name), signatureHelp(this.language, file.name)],
      hover(this.language, file.name),
      keys(this),
      this.extensionFor(file.name),
      cm.EditorView.contentAttributes.of({
        "aria-label": label,
        tabindex: "0",
        autocapitalize: "off",
        spellcheck: "false",
      }),
      cm.EditorState.readOnly.of(this.readOnly),
      cm.EditorView.editable.of(!this.readOnly),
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

/** Returns small changes that turn one text into another, which keep the cursor in place. */
function changesBetween(old: string, now: string): cm.ChangeSpec {
  return cm
    .diff(old, now, { timeout: maxDiffTime })
    .map(({ fromA, toA, fromB, toB }) => ({ from: fromA, to: toA, insert: now.slice(fromB, toB) }));
}
