// Printable exams: a sheet for each student, followed by the answer key.

import { h } from "../../ui/dom";
import { momentOf, type Timeline } from "../../pictures/timeline";
import { sentences } from "../../pictures/words";
import type { Sheet } from "./sheet-json";

/** The number of events listed before each question. */
const maxEvents = 14;
/** The number of log indexes that fit on a sheet. */
const maxEntries = 8;
const letters = "abcdefgh";

export function printable(sheets: readonly Sheet[]): HTMLElement {
  return h(
    "div",
    { class: "sheets" },
    ...sheets.map(sheet),
    h(
      "section",
      { class: "key" },
      h("h2", {}, "Answers, for the teacher"),
      ...sheets.map(({ name, questions }) =>
        h(
          "p",
          {},
          h("strong", {}, name || "All"),
          " ",
          questions.map(({ right }, i) => `${i + 1}${letters[right]}`).join("  "),
        ),
      ),
    ),
  );
}

function sheet({ name, questions }: Sheet): HTMLElement {
  return h(
    "article",
    {},
    h("h1", {}, "Questions about a run of Raft"),
    h("p", { class: "name" }, `Name: ${name || "______________________________"}`),
    h("p", {}, "Each table shows the servers at the moment of the question. Answer by the rules of Figure 2."),
    h(
      "ol",
      {},
      ...questions.map(({ story: timeline, text, choices }) =>
        h(
          "li",
          {},
          h(
            "ul",
            { class: "before" },
            ...sentences(timeline, 0, timeline.events.length, () => true)
              .slice(-maxEvents)
              .map((line) => h("li", {}, line)),
          ),
          logs(timeline),
          h("p", {}, text),
          h("ol", { class: "boxes", type: "a" }, ...choices.map((choice) => h("li", {}, choice))),
        ),
      ),
    ),
  );
}

/** Returns a table of each server's state at the end of a timeline. */
function logs(timeline: Timeline): HTMLElement {
  const { servers } = momentOf(timeline, timeline.events.length);
  const most = Math.max(...servers.map(({ firstIndex, log }) => firstIndex + log.length - 1));
  const shown = Math.min(most, maxEntries),
    indexes = Array.from({ length: shown }, (_, i) => most - shown + i + 1);
  return h(
    "table",
    { class: "logs" },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        ...["", "role", "term", "vote", "commit"].map((title) => h("th", { scope: "col" }, title)),
        ...indexes.map((index) => h("th", { scope: "col" }, `entry ${index}`)),
      ),
    ),
    h(
      "tbody",
      {},
      ...servers.map(({ up, role, term, votedFor, commitIndex, firstIndex, log }, i) =>
        h(
          "tr",
          {},
          h("th", { scope: "row" }, timeline.servers[i]!.name),
          ...[
            up ? role : "stopped",
            term,
            votedFor === null ? "–" : (timeline.servers[votedFor]?.name ?? "?"),
            commitIndex,
          ].map((value) => h("td", {}, String(value))),
          ...indexes.map((index) => {
            const entry = log[index - firstIndex];
            return h("td", {}, entry ? `term ${entry.term}` : index < firstIndex ? "snapshot" : "");
          }),
        ),
      ),
    ),
  );
}
