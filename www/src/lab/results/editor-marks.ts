// The CodeMirror extension that shows a recording in the editor: it marks the lines that ran in the current call, and
// shows their values at the ends of the lines. The current line, and the lines that decided the failure, get a row
// below them, where all their values are in view.

import * as cm from "../../../vendor/codemirror.mjs";
import { h } from "../../ui/dom";
import type { Line, Value } from "../../pictures/recording-json";
import type { Files } from "../editor/files";
import { valueElements } from "./line-panes";
import type { Stepper } from "./stepper";

const theme = cm.EditorView.theme({
  ".cm-line.ran": { boxShadow: "inset 3px 0 var(--accent)" },
  // With forced colors, the background goes and a transparent outline appears.
  ".cm-line.current": { background: "var(--warning-ground)", outline: "2px solid transparent", outlineOffset: "-2px" },
  ".cm-line.whole": { display: "flow-root" },
  "&:has(.ran) .cm-lineNumbers": { cursor: "pointer" },
  // The values take no space in their line, so they cannot wrap it.
  ".inline-values": { position: "absolute", marginLeft: "1ch", whiteSpace: "pre" },
  ".whole .inline-values": { position: "static", float: "left", width: "100%", margin: "0", whiteSpace: "normal" },
  ".whole .inline-values > span": { display: "block", maxWidth: "calc(100cqi - 5rem)" },
  ".current .inline-values > :has(button)::before": { content: '"Ask why:"', font: "12px system-ui, sans-serif" },
  ".value": {
    display: "inline-block",
    margin: "0 0 0 0.5ch",
    padding: "0 0.3rem",
    border: "1px solid transparent",
    borderRadius: "0.25rem",
    background: "var(--sunken)",
    color: "var(--soft)",
    font: "italic max(12px, 0.75em)/1.3 var(--mono)",
  },
  ".whole .value": { overflowWrap: "anywhere", textAlign: "left", whiteSpace: "normal" },
  "button.value": { cursor: "pointer" },
  ".current button.value": { borderColor: "var(--strong-line)", color: "var(--ink)" },
  "button.value:hover": { textDecoration: "underline" },
  ".value:not([data-kind=read])": { fontWeight: "700" },
});

class InlineValues extends cm.WidgetType {
  constructor(
    readonly stepper: Stepper,
    readonly values: readonly Value[],
    readonly isWhole: boolean,
  ) {
    super();
  }

  toDOM(): HTMLElement {
    const values = valueElements(this.stepper, this.values, this.isWhole);
    for (const value of values) value.tabIndex = -1;
    const element = h("span", { class: "inline-values", "aria-hidden": "true" }, h("span", {}, ...values));
    // The editor must not take the focus, or the debugger's keys would be typed into it.
    element.addEventListener("mousedown", (event) => event.preventDefault());
    return element;
  }
}

/** Returns each statement's last execution in a call up to the current line, or else its first execution after it. */
function nearest(stepper: Stepper, now: Line): Line[] {
  const bySite = new Map<number, Line>();
  for (const line of stepper.callOf(now)) if (line.id <= now.id || !bySite.has(line.site)) bySite.set(line.site, line);
  return [...bySite.values()];
}

function marksOf(stepper: Stepper, inFile: (file: string) => boolean, doc: cm.Text): cm.DecorationSet {
  const { line: now, code } = stepper.position ?? {};
  const ran = new Map<number, Value[]>(),
    whole = new Set<number>(code && inFile(code.file) ? [code.line] : []),
    deciding = [now?.id, now?.guard, ...stepper.chain.map(({ line }) => line)];
  for (const line of now ? nearest(stepper, now) : []) {
    const site = stepper.site(line);
    if (!inFile(site.file)) continue;
    for (let n = site.line; n <= Math.min(site.end, doc.lines); n++) ran.set(n, ran.get(n) ?? []);
    if (deciding.includes(line.id)) for (let n = site.line; n <= site.end; n++) whole.add(n);
    for (const value of line.values ?? []) ran.get(stepper.recording!.operands![value.operand]!.line)?.push(value);
  }
  const marks = [...ran].flatMap(([number, values]) => [
    cm.Decoration.line({ class: whole.has(number) ? "ran whole" : "ran" }).range(doc.line(number).from),
    cm.Decoration.widget({ widget: new InlineValues(stepper, values, whole.has(number)), side: 1 }).range(
      doc.line(number).to,
    ),
  ]);
  if (code && inFile(code.file) && code.line <= doc.lines)
    marks.push(cm.Decoration.line({ class: "current" }).range(doc.line(code.line).from));
  return cm.Decoration.set(marks, true);
}

/** Returns a function that makes the extension for the file with a given name. */
export function editorMarks(stepper: Stepper, files: Pick<Files, "resolve">): (name: string) => cm.Extension {
  const redraw = cm.StateEffect.define<null>();
  let editor: cm.EditorView | undefined;
  // An edit can change the stepper, and CodeMirror does not allow an update within an update.
  stepper.changed.on(() => queueMicrotask(() => editor?.dispatch({ effects: redraw.of(null) })));
  return (name) => {
    const inFile = (file: string) => files.resolve(file) === name;
    const plugin = (view: cm.EditorView) => {
      editor = view;
      return {
        marks: marksOf(stepper, inFile, view.state.doc),
        update({ docChanged, transactions, state }: cm.ViewUpdate) {
          if (docChanged) this.marks = cm.Decoration.none;
          else if (transactions.some(({ effects }) => effects.some((effect) => effect.is(redraw))))
            this.marks = marksOf(stepper, inFile, state.doc);
        },
      };
    };
    const mousedown = ({ state }: cm.EditorView, { from }: cm.BlockInfo) => {
      if (stepper.recording) stepper.listTimes(inFile, state.doc.lineAt(from).number);
      return stepper.recording !== undefined;
    };
    return [
      theme,
      cm.ViewPlugin.define(plugin, { decorations: ({ marks }) => marks }),
      cm.lineNumbers({ domEventHandlers: { mousedown } }),
    ];
  };
}
