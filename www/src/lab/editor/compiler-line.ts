// Shows the compiler's status and the list of compile errors below the editor.

import { button, h, say, set } from "../../ui/dom";
import { fixCharacters } from "./characters";
import type { CodeEditor } from "./code-editor";
import { applyCorrection, withCorrection } from "./corrections";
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
      fix(problem) ?? (problem.plain ? h("code", {}, problem.message) : ""),
    );
  const fix = (problem: Problem) => {
    const rewrite = (label: string, change: (text: string) => string) =>
      button(label, () => files.write(problem.file, change(files.read(problem.file)!)));
    if (problem.lacks) return button("Add the import", () => builds.addImport(problem));
    if (problem.correction && !files.readOnly) return rewrite("Correct it", (text) => applyCorrection(text, problem));
    return hasTypography(problem) ? rewrite("Replace with ASCII", fixCharacters) : undefined;
  };
  const hasTypography = ({ file, line }: Problem) => {
    const text = files.read(file)?.split("\n")[line - 1] ?? "";
    return fixCharacters(text) !== text;
  };
  const draw = (problems: readonly Problem[]) => {
    editor.mark(problems);
    list.hidden = problems.length === 0;
    list.replaceChildren(...problems.slice(0, maxProblems).map(line));
    editor.setOverlayHeight(list.offsetHeight);
  };
  /** Draws the errors again when their corrections arrive. */
  const addCorrections = async (problems: readonly Problem[]) => {
    const { text } = files;
    const listed = await Promise.all(
      problems.slice(0, maxProblems).map((each) => withCorrection(each, editor.language)),
    );
    if (problems === drawn && files.text === text && listed.some(({ correction }) => correction))
      draw([...listed, ...problems.slice(maxProblems)]);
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
    draw(problems);
    void addCorrections(problems);
  });
  const search = button("Search", () => editor.search(), {
      class: "quiet",
      title: "Search in all files (Ctrl-Shift-F)",
    }),
    format = button("Format", () => void editor.format(), {
      class: "quiet",
      title: "Run gofmt (Shift-Alt-F or Ctrl-S)",
    });
  files.replaced.on(() => set(format, "hidden", editor.readOnly));
  return h("div", { class: "compiler" }, list, status, bar, h("div", { class: "tools" }, search, format));
}
