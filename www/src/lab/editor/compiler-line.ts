// Shows the compiler's status and the list of compile errors below the editor.

import { button, h, say, set } from "../../ui/dom";
import { mend } from "./characters";
import type { CodeEditor } from "./code-editor";
import type { Model } from "../model";
import type { Problem } from "./source";

/** The maximum number of errors listed. */
const problemsShown = 10;

export function compilerLine({ builds, files }: Model, editor: CodeEditor): HTMLElement {
  const status = h("p", { class: "build", role: "status" });
  const bar = h("progress", { max: 1, value: 0, "aria-label": "Compiler download" });
  const list = h("ol", { class: "problems", hidden: true, "aria-label": "Compile errors" });
  const line = (problem: Problem) =>
    h(
      "li",
      {},
      button(problem.file ? `${problem.file}:${problem.line}` : "all files", () => files.show(problem), {
        class: "quiet",
      }),
      h("span", {}, problem.plain || problem.message),
      problem.lacks
        ? button("Add the import", () => builds.addImport(problem))
        : strange(problem)
          ? button("Replace with ASCII", () => mendFile(problem))
          : problem.plain
            ? h("code", {}, problem.message)
            : "",
    );
  const mendFile = ({ file }: Problem) => files.write(file, mend(files.read(file)!));
  const strange = ({ file, line }: Problem) => {
    const text = files.read(file)?.split("\n")[line - 1] ?? "";
    return mend(text) !== text;
  };
  let drawn = builds.problems;
  builds.changed.on(() => {
    const { problems, arrived, loaded, programs, failed } = builds;
    say(status, builds.status);
    set(status, "data-state", failed ? "failed" : "good");
    bar.value = arrived;
    bar.hidden = loaded;
    if (programs > 0) set(document.documentElement, "data-program", programs);
    if (problems === drawn) return;
    drawn = problems;
    editor.mark(problems);
    list.hidden = problems.length === 0;
    list.replaceChildren(...problems.slice(0, problemsShown).map(line));
    editor.cover(list.offsetHeight);
  });
  return h("div", { class: "compiler" }, list, status, bar);
}
