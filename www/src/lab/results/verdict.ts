// The sentences at the top of a test's result.

import { describeMessage } from "../../pictures/step-text";
import type { MessageSent } from "../../pictures/timeline";
import type { Change, Outcome } from "../run/program";

/** A headline, the explanation below it, and the rule that was broken. */
export type Verdict = [headline: string, explanation: string, rule?: string | undefined];

/** A headline ends at the first break after this many characters. */
const shortestHeadline = 20;

/** Splits the description of a failure into what happened and why that is wrong. */
export function splitSentence(text: string): Verdict {
  const words = text.replace(/\b[Ss]erver (\d+)\b/g, "S$1");
  const breaks = [...words.matchAll(/[;:] |\. (?=[A-Z])|, although /g)];
  const at = breaks.find(({ index }) => index >= shortestHeadline);
  const sentence = (part: string) => part && part[0]!.toUpperCase() + part.slice(1).replace(/\.?$/, ".");
  return at
    ? [sentence(words.slice(0, at.index)), sentence(words.slice(at.index + at[0].length))]
    : [sentence(words), ""];
}

/** Describes a failed run. */
export function failureVerdict({ finding, line, course, story: timeline }: Outcome): Verdict {
  const deadlock = timeline?.recording?.summary; // it replaces the guess in the message and in the finding
  if (deadlock && !finding?.service) {
    // The summary begins with the name of a function, which must not be capitalized.
    return [splitSentence(line)[0], deadlock[0]! + splitSentence(deadlock).join(" ").slice(1)];
  }
  if (!finding) return splitSentence(line);
  if (finding.certain || course === "passed") return splitSentence(finding.text);
  return [splitSentence(line)[0], `Likely cause: ${splitSentence(finding.text).join(" ")}`.trim()];
}

/** One of the two verdicts on a failed run: that of the course's test, or that of the lab's own checks. */
export interface Result {
  source: string;
  state: "passed" | "failed" | "broken" | "suspected";
  detail: string;
}

/**
 * Returns the verdict of the course's test and, separately, the findings of the lab's own checks. It returns neither if
 * both only repeat that the test fails.
 */
export function twoResults({ course, finding, harm, line }: Outcome): Result[] {
  if (!course) return []; // a result that an earlier version stored
  const message = splitSentence(line).join(" ").trim();
  // The headline already shows the test's message, unless a conclusive finding has replaced it.
  const isNew = course === "failed" && finding?.certain && !line.includes(finding.text);
  const results: Result[] = [{ source: "Course test", state: course, detail: isNew ? message : "" }];
  if (finding || course === "passed") {
    const unproven = course === "failed" ? "This may be why the test fails." : "No harm was observed.";
    const detail = harm ? splitSentence(harm).join(" ").trim() : unproven;
    const repeats = harm === line || (finding && harm?.includes(finding.text));
    results.push({ source: "Lab check", state: harm ? "broken" : "suspected", detail: repeats ? "" : detail });
  }
  return course === "failed" && results.every(({ detail }) => detail === "") ? [] : results;
}

/** Answers "What if it had come later?". message is the changed message, as the original timeline has it. */
export function whatIfVerdict(
  original: Outcome,
  whatIf: Outcome,
  change: Change,
  message: MessageSent | undefined,
): Verdict {
  const subject = message ? describeMessage(original.story!, message) : "the message";
  const scope = original.course === "passed" ? "the lab's check " : ""; // the course's test has passed anyway
  const condition = `${scope}if ${subject} ${change.lost ? "is lost" : `arrives ${(change.late ?? 0) / 1e9} s later`}.`;
  const failed = original.verdict === "failed";
  if (whatIf.verdict !== "failed")
    return failed
      ? [`Now passes ${condition}`, "The bug is still in the code, but it depends on the timing of this message."]
      : [`Still passes ${condition}`, ""];
  const same = whatIf.finding?.rule === original.finding?.rule;
  const reason = failureVerdict(whatIf)[0];
  if (!failed) return [`Now fails ${condition}`, reason];
  return [`Still fails ${condition}`, `${same ? "For the same reason" : "For another reason"}: ${reason}`];
}
