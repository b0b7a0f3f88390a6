// The note about data races, above the results. A race stays there, whichever part is chosen.

import { button, h, renew, set } from "../../ui/dom";
import { formatList } from "../../ui/labels";
import type { Files } from "../editor/files";
import type { Model } from "../model";
import type { Place, Race } from "../../coursework/protocol";
import type { RaceSummary } from "./race-check";

/** The debugger opens by itself if a part passes with a finding, and needs the space. */
function behindDebugger({ outdated }: RaceSummary): HTMLElement {
  const race = outdated ? "had a data race before your last change" : "has a data race";
  return h("p", {}, `Your code also ${race}. Press “All tests” to see where.`);
}

export function raceNote({ races, runs, files, debug }: Model): HTMLElement {
  // The element is never hidden, because screen readers announce changes only in a region that already exists.
  const element = h("div", { class: "races", role: "status" });
  const draw = () => {
    const { summary } = races,
      hasRaces = summary.races.length > 0 && !debug.active;
    set(element, "data-found", hasRaces);
    if (hasRaces) renew(element, ...describeRaces(summary, files));
    else if (debug.active) renew(element, ...(summary.races.length > 0 ? [behindDebugger(summary)] : []));
    else if (summary.looking) renew(element, h("p", {}, "Looking for data races…"));
    else renew(element, ...describeChecked(summary), ...describeUnchecked(summary));
  };
  for (const emitter of [races.changed, runs.changed, debug.changed]) emitter.on(draw);
  return element;
}

const code = (text: string) => h("code", { translate: "no" }, text);

function describeRaces(summary: RaceSummary, files: Files): HTMLElement[] {
  const { races, outdated, besideFailure, looking } = summary;
  const definition = h(
    "p",
    {},
    "A data race is two goroutines using a variable, at least one of them writing it, with no lock or channel that ",
    "orders them. What they see is then a matter of chance. A debug print counts as a use. The course's ",
    code("go test -race"),
    " can fail on it.",
  );
  const advice = h(
    "p",
    {},
    "Usually one of the two lines runs without the lock. Put ",
    code("rf.mu.Lock()"),
    " and ",
    code("rf.mu.Unlock()"),
    " around that line, or around the call of its function. ",
    "If a line sends an RPC, give each goroutine its own arguments and reply.",
  );
  const help = races[0]?.write && !outdated ? [definition, advice] : [definition];
  const next = looking ? "Checking again…" : `Run part ${summary.part} again to see whether the race is gone.`;
  const has = `${besideFailure ? "also " : ""}${outdated ? "had" : "has"}`;
  return [
    h("h2", {}, `Your code ${has} ${races.length === 1 ? "a data race" : "data races"}`),
    h("ul", {}, ...races.map((race) => h("li", {}, ...describeRace(race, files)))),
    ...(outdated ? [h("p", {}, `This was before your last change. ${next}`), ...describeUnchecked(summary)] : []),
    // The note arrives above a failure's report while the student reads that.
    ...(besideFailure ? [h("details", {}, h("summary", {}, "What is a data race?"), ...help)] : help),
  ];
}

/** The teacher may withhold the lines, or the variable too. */
function describeRace({ variable, write, other, bothWrite }: Race, files: Files): (HTMLElement | string)[] {
  if (!variable) return ["Your teacher does not let you see where."];
  if (!write || !other) return ["Data race on ", code(variable), "."];
  const link = ({ file, line }: Place) =>
    button(`${file}:${line}`, () => files.show({ file, line }), { class: "place", translate: "no" });
  const use = bothWrite ? "and by another goroutine" : "read";
  return ["Data race on ", code(variable), ": written at ", link(write), `, ${use} at `, link(other), "."];
}

function describeUnchecked({ checked, unchecked }: RaceSummary): HTMLElement[] {
  const sentences = [...unchecked].map(([why, names]) =>
    checked.length === 0 && unchecked.size === 1
      ? `Not checked for data races, because ${why}.`
      : `${formatList(names)} ${names.length === 1 ? "was" : "were"} not checked for data races, because ${why}.`,
  );
  return sentences.map((sentence) => h("p", {}, sentence));
}

function describeChecked({ checked }: RaceSummary): HTMLElement[] {
  if (checked.length === 0) return [];
  const tests = checked.length <= 3 ? formatList(checked) : `${checked.length} of the tests`;
  return [h("p", {}, `No data race was seen in one more run of ${tests}. Other runs may have one.`)];
}
