// The editor's styles. They are defined here because the page's style sheets cannot reach into the editor's shadow
// root.

import * as cm from "../../../vendor/codemirror.mjs";

const colors = cm.HighlightStyle.define([
  { tag: cm.tags["comment"], color: "var(--soft)" },
  { tag: cm.tags["keyword"], color: "var(--code-keyword)", fontWeight: "600" },
  { tag: cm.tags["typeName"], color: "var(--code-type)" },
  { tag: cm.tags.function(cm.tags["variableName"]), color: "var(--code-function)" },
  { tag: cm.tags.function(cm.tags.definition(cm.tags["variableName"])), color: "var(--code-function)" },
  { tag: cm.tags["propertyName"], color: "var(--code-field)" }, // the grammar gives methods the same tag
  { tag: [cm.tags["literal"], cm.tags["null"]], color: "var(--code-literal)" },
]);

const layout = cm.EditorView.theme({
  "&": {
    height: "100%",
    fontSize: "var(--code, max(0.8rem, 13px))",
    background: "var(--surface)",
    color: "var(--ink)",
  },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.5", containerType: "inline-size" },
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
  ".cm-panels": { fontFamily: "system-ui, sans-serif", fontSize: "0.9rem", borderWidth: "0 0 1px" },
  ".cm-textfield, .cm-button, .cm-button:active, .cm-diagnosticAction": {
    padding: "0.2rem 0.5rem",
    border: "1px solid var(--strong-line)",
    borderRadius: "0.4rem",
    background: "var(--surface)",
    color: "var(--ink)",
    fontSize: "inherit",
  },
  ".cm-panel.cm-search label, .cm-dialog label": { fontSize: "inherit" },
  ".cm-panel.cm-search [name=close], .cm-dialog-close": { color: "var(--ink)", fontSize: "1.3rem", width: "1.5rem" },
  ".cm-searchMatch": { background: "color-mix(in srgb, var(--warning) 25%, transparent)" },
  ".cm-searchMatch-selected": { outline: "1px solid var(--warning)" },
  ".cm-selectionMatch": { background: "none", outline: "1px solid var(--line)" },
  ".cm-foldPlaceholder": { background: "var(--sunken)", color: "var(--soft)", borderColor: "var(--line)" },
  ".cm-tooltip": {
    borderColor: "var(--strong-line)",
    borderRadius: "0.3rem",
    boxShadow: "0 0.15rem 0.6rem rgb(0 0 0 / 0.2)",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": {
    fontFamily: "var(--mono)",
    maxWidth: "min(30rem, 90vw)",
    maxHeight: "15em",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li": { padding: "0.1rem 0.5rem", lineHeight: "1.4" },
  ".cm-tooltip-autocomplete ul li[aria-selected]": { background: "var(--accent)", color: "var(--surface)" },
  ".cm-completionMatchedText": { textDecoration: "none", fontWeight: "700" },
  ".cm-completionDetail": { marginLeft: "1em", fontStyle: "normal" },
  "li:not([aria-selected]) > .cm-completionDetail": { color: "var(--soft)" },
  ".cm-tooltip.cm-completionInfo, .about": { padding: "0.35rem 0.6rem", maxHeight: "16rem", overflowY: "auto" },
  ".about": { maxWidth: "min(38rem, 90vw)", boxSizing: "border-box" },
  ".about code": { fontFamily: "var(--mono)", whiteSpace: "pre-wrap", tabSize: "4" },
  ".about small": { display: "block", color: "var(--soft)", font: "12px/1.8 system-ui, sans-serif" },
  ".about b": { color: "var(--accent)" },
  ".about .doc": { marginTop: "0.3rem", paddingTop: "0.3rem", borderTop: "1px solid var(--line)" },
  ".doc": { fontFamily: "system-ui, sans-serif", lineHeight: "1.4", whiteSpace: "pre-wrap", tabSize: "4" },
});

export const theme: cm.Extension = [cm.syntaxHighlighting(colors), layout];
