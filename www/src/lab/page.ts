// Builds the lab page: the gaps, the editor, the test runner, and the global keyboard shortcuts.

import { button, h, onKey, popover, set } from "../ui/dom";
import { PageHeader } from "../ui/page-header";
import { SafariNote } from "../ui/safari-note";
import { at } from "../ui/site";
import { TestRunner } from "./results/test-runner";
import { CodeEditor } from "./editor/code-editor";
import { compilerLine } from "./editor/compiler-line";
import type { Language } from "./editor/language";
import { foldSolvedGaps } from "./editor/solved-gaps";
import { divider } from "./divider";
import { task } from "./task";
import { copyLink, saveAsFile } from "./workspace/exporter";
import { fileMenu } from "./workspace/file-menu";
import { Importer } from "./workspace/importer";
import { workspaceInBrowser } from "./workspace/in-browser";
import { noticeLines } from "./workspace/notice-lines";
import { sincePassed } from "./workspace/passed";
import type { Workspace } from "./workspace/workspace";
import { Figure2Checklist } from "./results/figure";
import { gapPath } from "./gaps/gap-path";
import { Navigation } from "./gaps/navigation";
import type { Model } from "./model";
import { guidedServices, nextService } from "../coursework/services";
import type { Reader } from "./workspace/reader";
import { editorMarks } from "./results/editor-marks";
import { chainPane, linePane } from "./results/line-panes";
import { TestPanel } from "./results/test-panel";

export { cores } from "./results/test-runner";
import type { Lab } from "../coursework/protocol";

customElements.define("tabraft-header", PageHeader);
customElements.define("safari-note", SafariNote);
customElements.define("lab-test", TestPanel);
customElements.define("lab-tests", TestRunner);
customElements.define("code-editor", CodeEditor);

export function drawPage(
  model: Model,
  lab: Lab,
  reader: Reader,
  language: Language,
  runInTabs: () => void,
): { workspace: Workspace; navigation: Navigation; editor: CodeEditor; figure: Figure2Checklist } {
  const editor = document.createElement("code-editor") as CodeEditor,
    bench = document.createElement("lab-tests") as TestRunner;
  const figure = new Figure2Checklist(model.runs),
    workspace = workspaceInBrowser(model, lab, editor, reader),
    navigation = new Navigation(workspace);
  editor.extensionFor = editorMarks(model.debug.stepper, model.files);
  editor.init(
    model.files,
    guidedServices(lab.services).map(({ folder }) => folder),
    language,
  );
  editor.failed.on((why) => workspace.notices.say(why, true));
  foldSolvedGaps(model, editor);
  bench.init(model);
  figure.init(lab.figure);
  const main = h(
    "main",
    {},
    h(
      "section",
      { class: "write", "aria-label": "Your Raft" },
      gapPath(model, navigation),
      chainPane(model),
      editor,
      linePane(model),
      compilerLine(model, editor),
      sincePassed(workspace),
      figure.element,
    ),
    bench,
  );
  main.querySelector(".write")!.append(divider(main));
  bench.querySelector(".tests")!.append(task(model, figure, runInTabs));
  document.body.append(
    h(
      "tabraft-header" as "div",
      { here: "lab", guide: "docs/labs/start/" },
      h(
        "header",
        { role: "none" }, // tabraft-header is the banner
        h(
          "nav",
          { class: "actions" },
          fileMenu(workspace, navigation, editor, new Importer(workspace, reader)),
          popover(
            "More",
            button("Run it in tabs", runInTabs, { title: "One server in each tab" }),
            h("a", { href: at("lab/bugs/"), title: "Find bugs in recorded runs, and answer questions" }, "Practice"),
          ),
        ),
      ),
    ),
    ...noticeLines(workspace.notices, () => saveAsFile(workspace)),
    h("safari-note" as "div", { for: "lab" }),
    main,
  );
  main.prepend(h("h1", { class: "offscreen" }, "Write your Raft")); // not in the header, which is hidden in debug mode
  followDebugMode(main, editor, model);
  foldFileTabs(editor, model);
  model.runs.started.on(() => editor.closeCompletion()); // its documentation would cover the results
  bench.addEventListener("copylink", (event) => void copyLink(workspace, (event as CustomEvent<string>).detail));
  bench.addEventListener("runintabs", runInTabs);
  bench.addEventListener("addservice", () => {
    const next = nextService(lab.services, model.files.service);
    if (next) void navigation.openService(next.folder);
  });
  onKey(
    document,
    (event) => {
      if (!(event.ctrlKey || event.metaKey) || event.altKey) return;
      const nonLatin = event.key > "~"; // a keyboard layout that has no Latin letters
      const letter = (nonLatin ? event.code.replace("Key", "") : event.key).toLowerCase();
      if (event.key === "Enter") void model.runs.runPart();
      else if (letter === "s") void workspace.save().then(() => editor.format(true));
      else if (letter === "f" && event.shiftKey && editor.offsetParent) editor.search();
      else return;
      event.preventDefault();
      event.stopPropagation(); // otherwise the editor would add a line
    },
    { capture: true },
  );
  return { workspace, navigation, editor, figure };
}

/** The debugger and a gap need one file at a time, so they show only its tab, which unfolds the others. */
function foldFileTabs(editor: CodeEditor, { debug, files, gaps, runs }: Model): void {
  const draw = () => {
    const isAtGap = gaps.current()?.file === files.open && gaps.next(gaps.stepsIn(files.folder)) !== undefined;
    set(editor, "data-one-file", debug.active || isAtGap);
  };
  for (const emitter of [debug.changed, files.changed, gaps.changed, runs.changed]) emitter.on(draw);
}

/** Switches the layout between the normal view (editor and tests) and the debugger. */
function followDebugMode(main: HTMLElement, editor: CodeEditor, { debug, runs }: Model): void {
  const draw = () => {
    if (main.hasAttribute("data-debug") === debug.active) return;
    set(main, "data-debug", debug.active);
    if (debug.active) scrollTo(0, 0);
    else editor.focus();
  };
  for (const emitter of [debug.changed, runs.changed]) emitter.on(draw);
}
