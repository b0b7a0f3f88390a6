// Shows the compiler's status and the list of compile errors below the editor.

import { button, h, say, set } from "../../ui/dom";
import { fixCharacters } from "./characters";
import type { CodeEditor } from "./code-editor";
import type { Model } from "../model";
import type { Problem } from "./source";

/** The maximum number of errors listed. */
const maxProblems = 10;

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
        : hasTypography(problem)
          ? button("Replace with ASCII", () => fixFile(problem))
          : problem.plain
            ? h("code", {}, problem.message)
            : "",
    );
  const fixFile = ({ file }: Problem) => files.write(file, fixCharacters(files.read(file)!));
  const hasTypography = ({ file, line }: Problem) => {
    const text = files.read(file)?.split("\n")[line - 1] ?? "";
    return fixCharacters(text) !== text;
  };
  let drawn = builds.problems;
  builds.changed.on(() => {
    const { problems, downloaded, loaded, programs, failed } = builds;
    say(status, builds.status);
    set(status, "data-state", failed ? "failed" : "good");
    bar.value = downloaded;
    bar.hidden = loaded;
    if (programs > 0) set(document.documentElement, "data-program", programs);
    if (problems === drawn) return;
    drawn = problems;
    editor.mark(problems);
    list.hidden = problems.length === 0;
    list.replaceChildren(...problems.slice(0, maxProblems).map(line));
    editor.setOverlayHeight(list.offsetHeight);
  });
  return h("div", { class: "compiler" }, list, status, bar);
}
