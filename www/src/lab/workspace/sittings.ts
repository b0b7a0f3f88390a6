// A sitting is a period of work without a long pause between two edits. The first edit after such a pause keeps the
// stored code as a version. That works alike for a tab that was closed, one that stayed open, and several tabs.

import type { StoredResult } from "../run/test-runs";
import type { Lab } from "../../coursework/protocol";
import { writeArchive } from "../../coursework/archive";
import type { Version } from "../../coursework/work-database";
import { markedFolders } from "./outside";
import type { Stored } from "./stored-work";

/** An edit begins a new sitting if the last one was at least this many milliseconds ago. */
const pause = 3_600_000;

/** Returns the version to keep before the stored files are changed, if their sitting is over. */
export function endedSitting(stored: Stored, lab: Pick<Lab, "tests" | "services" | "starts">): Version | undefined {
  const { editedAt, files, results } = stored;
  if (editedAt !== undefined && Date.now() - editedAt < pause) return undefined;
  const archive = writeArchive(files);
  if (lab.starts.some((start) => writeArchive(start.files) === archive)) return undefined;
  const why = `as you left it (${summary(results, lab)})`;
  return {
    at: editedAt ?? Date.now(),
    why,
    archive,
    gaps: stored.gaps?.known,
    outside: markedFolders(stored.outside),
    sitting: true,
  };
}

/** Describes results, as in "part A: 3 passed; part B: 7 passed, 3 failed". */
function summary(results: readonly StoredResult[], { tests, services }: Pick<Lab, "tests" | "services">): string {
  const all = [...tests, ...Object.values(services).flatMap((service) => service.tests)];
  const partOf = ({ shown }: StoredResult) => all.find(({ id }) => id === shown.test)?.part;
  const ran = results.filter((result) => result.runs > 0 && result.shown.verdict !== "skipped" && partOf(result));
  const parts = [...new Set(ran.map(partOf))].map((part) => {
    const ofPart = ran.filter((result) => partOf(result) === part);
    const passed = ofPart.filter(({ runs, passed }) => passed === runs).length;
    const failed = passed < ofPart.length ? `, ${ofPart.length - passed} failed` : "";
    const when = ofPart.some(({ earlier }) => earlier) ? " before the last edits" : "";
    return `part ${part}: ${passed} passed${failed}${when}`;
  });
  return parts.join("; ") || "no tests were run";
}
