// Draws the page of the lab: the way through the gaps, the code, the tests, and the result of one.

import { button, h, onKey, set } from "../ui/dom";
import { PageHeader } from "../room/elements/page-header";
import { SafariNote } from "../room/elements/safari-note";
import { StoryDiagram } from "../pictures/diagram";
import { at } from "../ui/site";
import { LabBench } from "./results/test-runner";
import { CodeEditor } from "./editor/code-editor";
import type { Lab } from "./compile/compiler";
import { compilerLine } from "./editor/compiler-line";
import { Workspace } from "./workspace/workspace";
import { Figure } from "./results/figure";
import { gapPath } from "./gaps/gap-path";
import type { Model } from "./model";
import { nextService } from "./gaps/next-service";
import { recordProgress } from "./gaps/progress";
import type { Outcome } from "./run/program";
import type { Reader } from "./workspace/reader";
import { TestPanel } from "./results/test-panel";

export { cores } from "./results/test-runner";

customElements.define("tabraft-header", PageHeader);
customElements.define("safari-note", SafariNote);
customElements.define("lab-test", TestPanel);
customElements.define("lab-bench", LabBench);
customElements.define("code-editor", CodeEditor);
customElements.define("story-diagram", StoryDiagram);

export function drawPage(
  model: Model,
  lab: Lab,
  reader: Reader,
  runInTabs: () => void,
): { workspace: Workspace; editor: CodeEditor; figure: Figure } {
  const editor = document.createElement("code-editor") as CodeEditor,
    bench = document.createElement("lab-bench") as LabBench;
  const figure = new Figure(model.runs),
    workspace = new Workspace(model, lab, editor, reader);
  editor.begin(model.files);
  bench.begin(model);
  figure.begin(lab.figure);
  model.runs.changed.on(() => figure.draw());
  const main = h(
    "main",
    {},
    h(
      "section",
      { class: "write", "aria-label": "Your Raft" },
      gapPath(model, (folder) => void workspace.openService(folder)),
      editor,
      compilerLine(model, editor),
      figure.element,
    ),
    bench,
  );
  document.body.append(
    h(
      "tabraft-header" as "div",
      { here: "lab", guide: "docs/labs/start/" },
      h(
        "header",
        {},
        h("h1", { class: "offscreen" }, "Write your Raft"),
        h(
          "nav",
          { class: "actions" },
          workspace.menu,
          button("Run it in tabs", runInTabs, { title: "One server in each tab" }),
          h("a", { href: at("lab/bugs/") }, "Find the bug"),
          h("a", { href: "#exam", title: "Ten questions about a run of your own Raft" }, "Questions"),
          h(
            "a",
            {
              href: at("lab/room/#new&n=6&shards"),
              target: "_blank",
              rel: "noopener",
              title: "A database of two groups, in real tabs",
            },
            "Shards",
          ),
        ),
      ),
    ),
    workspace.notice,
    h("safari-note" as "div", { for: "lab" }),
    main,
  );
  shareWidth(main, model);
  recordProgress(model);
  bench.addEventListener("copylink", (event) => void workspace.copyLink((event as CustomEvent<string>).detail));
  bench.addEventListener("runintabs", runInTabs);
  bench.addEventListener("addservice", () => {
    const next = nextService(lab.services, model.files.service);
    if (next) void workspace.openService(next.folder);
  });
  onKey(
    document,
    (event) => {
      if (!(event.ctrlKey || event.metaKey) || event.altKey) return;
      const cyrillic = event.key > "~"; // or other letters, which have no s
      const saves = event.key.toLowerCase() === "s" || (cyrillic && event.code === "KeyS");
      if (event.key !== "Enter" && !saves) return;
      event.preventDefault();
      event.stopPropagation(); // otherwise the editor would add a line
      void (saves ? workspace.save() : model.runs.runPart());
    },
    { capture: true },
  );
  return { workspace, editor, figure };
}

/** Gives most of the width to a new failure, and to the code when somebody goes there. */
function shareWidth(main: HTMLElement, { runs, files }: Model): void {
  let seen: Outcome | undefined;
  const show = () => {
    seen = runs.selected?.shown;
    set(main, "data-failed", seen?.verdict === "failed");
  };
  runs.changed.on(() => {
    if (runs.selected?.shown !== seen) show();
  });
  runs.asked.on(show);
  main.addEventListener("seek", show);
  files.shown.on(() => set(main, "data-failed", false));
}
