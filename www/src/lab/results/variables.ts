// A table of the student's own variables, with one column for each server.

import { h } from "../../ui/dom";
import { ownValue } from "../../ui/own";

export interface Variables {
  server: string;
  values: Record<string, string>;
}

export function variablesTable(caption: string, all: readonly Variables[]): HTMLTableElement {
  const names = [...new Set(all.flatMap(({ values }) => Object.keys(values)))];
  return h(
    "table",
    { hidden: names.length === 0, translate: "no" },
    caption && h("caption", {}, caption),
    h("thead", {}, h("tr", {}, h("th", {}), ...all.map(({ server }) => h("th", { scope: "col" }, server)))),
    h(
      "tbody",
      {},
      ...names.map((name) =>
        h(
          "tr",
          {},
          h("th", { scope: "row" }, name),
          ...all.map(({ values }) => h("td", {}, String(ownValue(values, name) ?? ""))),
        ),
      ),
    ),
  );
}
