// The sentences at the top of a test's result.

import { describeMessage } from "../../pictures/step-text";
import type { MessageSent } from "../../pictures/timeline";
import { hasProblem, type Outcome } from "../../coursework/outcome";
import type { TestRuns } from "../run/test-runs";
import type { Change, NotYet } from "../../coursework/protocol";

/** A headline, and the explanation below it. */
export type Verdict = [headline: string, explanation: string];

/** A headline ends at the first clause boundary after this many characters. */
const shortestHeadline = 20;

/** Splits the description of a failure into what happened and why that is wrong. */
export function splitSentence(text: string): Verdict {
  const words = text.replace(/\b[Ss]erver (\d+)\b/g, "S$1");
  const breaks = [...words.matchAll(/[;:] |\. (?=[A-Z])|, although /g)];
  const at = breaks.find(({ index }) => index >= shortestHeadline);
  const sentence = (part: string) => part && capitalize(part).replace(/\.?$/, ".");
  return at
    ? [sentence(words.slice(0, at.index)), sentence(words.slice(at.index + at[0].length))]
    : [sentence(words), ""];
}

/** Capitalizes a sentence, unless it begins with a name from the code, such as raft.(*Raft).Start or votedFor. */
function capitalize(text: string): string {
  return /^[a-z]+([ ,:]|$)/.test(text) ? text[0]!.toUpperCase() + text.slice(1) : text;
}

export function sentences(text: string): string {
  return splitSentence(text).join(" ").trim();
}

const onePassIsNoFix =
  "An edit can change the run of a seed, so one pass does not show a fix: repeat the test under “Many seeds”.";
const failureOfLinkIsGone =
  "If the link was made for a failure, that failure did not recur. A seed can have another run in another release " +
  "of the lab, so repeat the test under “Many seeds”.";

/** Returns the verdict on a test's run that has passed without a finding. */
export function passVerdict(test: TestRuns, outcome: Outcome): Verdict {
  if (test.outdated) return ["This test passed before your last change.", ""];
  const passes = `Your ${test.service ? "service" : "Raft"} passes this test`;
  if (test.passedLinkedRun) return [`${passes} with the link's seed.`, failureOfLinkIsGone];
  if (test.passedOnlyFailedSeed) return [`${passes} with seed ${outcome.seed}.`, onePassIsNoFix];
  return [test.runs > 1 ? `${passes} with seed ${outcome.seed}.` : `${passes}.`, outcome.line];
}

/** Returns the failure's own message, which is shown above anything that the lab's checks add. */
export function failureVerdict({ line }: Outcome): Verdict {
  const { who, where = "", what, at } = crash.exec(line)?.groups ?? {};
  if (!who || !what || !at) return splitSentence(line);
  // Go's own message has colons, so it is never split.
  if (/^sync: r?unlock of unlocked/i.test(what))
    return [sentences(`${who} unlocked a mutex that was not locked`), `Go reports “${what}”, ${at}.`];
  return [`${splitSentence(who)[0].slice(0, -1)} panicked${where}: ${what}.`, `${capitalize(at)}.`];
}

/** Matches the message of a panic or of a fatal error of Go's runtime. */
const crash = new RegExp(
  String.raw`^(?:the program ended: )?(?<who>[^:]+?)(?:: panic|: fatal error| panicked(?<where> in [^:]+)): ` +
    String.raw`(?:runtime error: )?(?<what>.*), (?<at>at .*?)(?: \(test .*\))?$`,
);

/** A line below the failure's message. */
export interface Result {
  /** The origin of the verdict, if the course's test and the lab's checks disagree. */
  source?: string;
  /** The label that the terminal's report uses for this line, such as "Broken" or "Stalled". */
  label: string;
  /** What happened, and the details. Both are empty if they would add nothing to the failure's message. */
  headline: string;
  detail: string;
  /** Set for the note about something that has not happened yet. */
  notYet?: NotYet;
}

/**
 * Returns the lines that the lab adds below the message of a failed run: the cause and, if the course's test passes, a
 * line that says so. The verdicts always come from the original run, even while the debugger shows a shorter run.
 */
export function resultsOf(run: Outcome, original = run): Result[] {
  const { diagnosis, line, notYet } = run;
  const { course, harm } = original;
  const label = diagnosis?.label ?? (harm && diagnosis?.certain !== false ? "Broken" : "Suspected");
  let [headline, detail] = diagnosis && !line.includes(diagnosis.text) ? splitSentence(diagnosis.text) : ["", ""];
  if (headline && isAboutLock(run)) headline = diagnosis!.text[0]! + headline.slice(1); // it begins with a function
  const isNew = harm && !original.line.includes(harm) && !(original.finding && harm.includes(original.finding.text));
  if (isNew && (course === "passed" || run === original)) detail = `${detail} ${sentences(harm)}`.trim();
  const notes = [...note("Note", run.unread), ...note("Delays", run.delays)];
  if (notYet) notes.unshift({ label: "Note", headline: "", detail: sentences(notYet.text), notYet });
  const cause = headline || detail ? [{ label, headline, detail }] : [];
  if (course !== "passed") return [...otherFailure(run), ...cause, ...notes];
  if (label === "Suspected") detail = `${detail} No harm was observed.`.trim();
  return [
    { source: "Course test", label: "Passes", headline: "", detail: "" },
    { source: "Lab check", label, headline, detail },
    ...notes,
  ];
}

function note(label: string, text: string | undefined): Result[] {
  return text ? [{ label, headline: "", detail: sentences(text) }] : [];
}

/** Returns the line that says that the failure above it is a replay's, if the run had failed in another way. */
function otherFailure({ replay, story }: Outcome): Result[] {
  return story?.recording ? note("Replay", replay) : [];
}

/** Reports whether the diagnosis names the recorded holder of a lock. */
export function isAboutLock({ diagnosis }: Outcome): boolean {
  return Boolean(diagnosis?.label && diagnosis.rule);
}

/** Answers "What if it had come later?". `message` is the delayed or lost message, taken from the original timeline. */
export function whatIfVerdict(
  original: Outcome,
  whatIf: Outcome,
  change: Change,
  message: MessageSent | undefined,
): Verdict {
  const subject = message ? describeMessage(original.story!, message) : "the message";
  const scope = original.course === "passed" ? "the lab's check " : ""; // the course's test has passed anyway
  const condition = `${scope}if ${subject} ${change.lost ? "is lost" : `arrives ${(change.late ?? 0) / 1e9} s later`}.`;
  const failed = hasProblem(original);
  if (!hasProblem(whatIf))
    return failed
      ? [`Now passes ${condition}`, "The bug is still in the code, but it depends on the timing of this message."]
      : [`Still passes ${condition}`, ""];
  const same = whatIf.finding?.rule === original.finding?.rule;
  const reason = failureVerdict(whatIf)[0];
  if (!failed) return [`Now fails ${condition}`, reason];
  return [`Still fails ${condition}`, `${same ? "For the same reason" : "For another reason"}: ${reason}`];
}
