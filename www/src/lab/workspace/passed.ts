// Keeps a version whenever a part passes, and offers the changes since then when that part fails.

import { button, h, say } from "../../ui/dom";
import type { Version } from "../../coursework/work-database";
import { showsFolder } from "./served-folder";
import type { Workspace } from "./workspace";

export function sincePassed(workspace: Workspace): HTMLElement {
  const { runs, files, builds } = workspace.model;
  const lastPass = (part: string) => workspace.versions.find((version) => version.part === part);
  // The student may go on editing while the tests run, so remember the files as they were built.
  let built: { archive: string; tested: string[] } | undefined;
  const noteBuild = () => (built = { archive: files.text, tested: [files.raft, files.active.text] });
  runs.started.on(noteBuild);
  builds.built.on(({ text }) => text === files.active.text && noteBuild());
  runs.ended.on(() => {
    for (const part of showsFolder() ? [] : runs.parts) {
      const tests = runs.all.filter(({ test }) => test.part === part);
      if (!tests.every((test) => test.state === "passed" && built?.tested.includes(test.testedText))) continue;
      const { archive } = built!;
      if (lastPass(part)?.archive !== archive) void workspace.keepPassedVersion(part, archive);
    }
  });

  let offered: Version | undefined;
  const text = h("span");
  const show = button("Show the changes since then", () => void workspace.compare(offered!));
  const element = h("p", { class: "since-passed", role: "status", hidden: true }, text, show);
  const draw = () => {
    const failed = [runs.selected, ...runs.chosen].filter((test) => test?.failed);
    offered = failed.map((test) => lastPass(test!.test.part)).find((version) => version !== undefined);
    element.hidden = !offered || offered.archive === files.text;
    const time = new Date(offered?.at ?? 0).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
    if (offered) say(text, `Part ${offered.part} passed on ${time}.`);
  };
  for (const emitter of [runs.changed, workspace.versionsChanged]) emitter.on(draw);
  return element;
}
