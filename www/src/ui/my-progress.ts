// The "My progress" dialog, which the header of every page opens.

import { button, dialog, h, set, showOnce } from "./dom";
import { progress, lessons, type Progress, serviceGaps } from "./progress";
import { shortcutSwitch } from "./shortcuts";
import { at } from "./site";

/** One part of the curriculum: its name, description and progress, and the label and URL of its next step. */
export interface CurriculumPart {
  what: string;
  is: string;
  done: number;
  of: number;
  /** The unit of `done` and `of`, if the part's name does not make it obvious. */
  unit?: string;
  next: string;
  page: string;
}

const bugs = 10;

/**
 * Opens the dialog with the progress in all parts of the curriculum. If `apart` is true, its links open in new tabs.
 */
export function openMyProgress(apart: boolean): void {
  const parts = partsOf(progress()),
    next = parts.findIndex(({ done, of }) => done < of);
  const away = apart ? { target: "_blank", rel: "noopener" } : {};
  const shown = dialog(
    { class: "brief progress", "aria-labelledby": "progress-title" },
    h(
      "header",
      { role: "none" },
      h("h2", { id: "progress-title" }, "My progress ", h("small", {}, "in this browser")),
      button("✕", () => shown.close(), { class: "quiet", "aria-label": "Close" }),
    ),
    h(
      "ol",
      {},
      ...parts.map(({ what, is, done, of, unit, next: step, page }, i) => {
        const all = done >= of,
          link = h("a", { href: at(page), ...away }, all ? "Again" : step);
        link.addEventListener("click", () => shown.close()); // the link may stay on this page
        const item = h(
          "li",
          {},
          h("strong", {}, what),
          h("p", {}, is),
          h("span", {}, all ? "✓ done" : of === 1 ? "not yet" : `${done} of ${of}${unit ? ` ${unit}` : ""}`),
          h("progress", { value: Math.min(done, of), max: of, "aria-label": what }),
          link,
        );
        set(item, "data-next", i === next);
        return item;
      }),
    ),
    shortcutSwitch(),
  );
  showOnce(shown);
}

/** Returns the smallest number, from 1 to `of`, that is not in `done`, or 1 if there is none. */
function firstUnfinished(done: readonly number[], of: number): number {
  return Array.from({ length: of }, (_, i) => i + 1).find((n) => !done.includes(n)) ?? 1;
}

/** Returns all parts, the lessons first and then the gaps. */
export function partsOf(now: Progress): CurriculumPart[] {
  const lesson = lessons.find((number) => !now.lessons.includes(number)) ?? 1,
    gap = firstUnfinished(now.gaps, now.gapsOf),
    bug = firstUnfinished(now.bugs, bugs);
  const solved = serviceGaps();
  const service = (is: string, done: number, of: number, gaps = { done: 0, of: 0 }) => ({
    is: gaps.done > 0 ? `${gaps.done} of ${gaps.of} gaps solved` : is,
    done,
    of,
    unit: "tests",
    next: done + gaps.done > 0 ? "Continue" : "Start",
  });
  return [
    {
      what: "Lessons",
      is: "Stop servers, and see what Raft does",
      done: now.lessons.length,
      of: lessons.length,
      next: `Lesson ${lessons.indexOf(lesson) + 1}`,
      page: `learn/#lesson=${lesson}`,
    },
    {
      what: "Write a Raft",
      is: `Fill ${now.gapsOf} gaps in a working implementation`,
      done: now.gaps.length,
      of: now.gapsOf,
      next: `Gap ${gap}`,
      page: `lab/#gap=${gap}`,
    },
    {
      what: "Tests of your Raft",
      is: "Crashes, partitions and lost messages",
      done: now.tests,
      of: now.testsOf,
      next: "Run them",
      page: "lab/",
    },
    {
      what: "Find the bug",
      is: "Spot the faulty step in a recorded run",
      done: now.bugs.length,
      of: bugs,
      next: `Bug ${bug}`,
      page: `lab/bugs/#${bug}`,
    },
    {
      what: "Your Raft in real tabs",
      is: "Each tab runs it as a server",
      done: now.inTabs ? 1 : 0,
      of: 1,
      next: now.tests < now.testsOf ? "Write it" : "Run it",
      page: "lab/",
    },
    {
      what: "Database",
      ...service("A linearizable key-value service", now.service, now.serviceOf, solved.serviceGaps),
      page: "lab/#part=E",
    },
    {
      what: "Shards",
      ...service("Several Raft groups, each with some of the keys", now.shards, now.shardsOf, solved.shardsGaps),
      page: "lab/#part=F",
    },
  ];
}
