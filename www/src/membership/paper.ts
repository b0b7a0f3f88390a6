// A student's paper: the questions of a quiz or of practice, the answers given, and their storage. lab/exam shows it.
//
// All tabs of a browser share one paper. Each change is made to the stored paper, and not to a tab's copy.

import { membership } from "./entry";
import { papersOf } from "./record";
import { fenceOffLateWrites, forget, remember, remembered } from "../platform/web-storage";
import { forgetQuizResult, noteQuizResult, progress } from "../ui/progress";
import { classQuiz, classTime, hasEnded, liveQuiz, timeLeft } from "./quiz";
import { countAnswers, readResult, type Result } from "./result";
import type { Question } from "./question-json";

export interface Paper {
  /** The start time of the quiz, which identifies it, or "" for practice. The name of this field is stored. */
  test: string;
  /** True if the questions are about the student's own Raft. */
  own: boolean;
  questions: Question[];
  /** The chosen answers, by question. */
  given: (number | null)[];
  done: boolean;
  /** See Result.at. */
  at?: number;
  /** See Result.paper. */
  id?: number;
}

const key = "tabraft.exam";
const maxChoices = 8;
const maxQuestions = 20;
/** The number of questions in a quiz: one of each kind that the reference Raft is asked about. */
const quizLength = 8;
/** Practice on the student's own Raft needs at least this many questions. */
const minOwnQuestions = 6;

/** Validates questions from a student's program, which is untrusted. */
export function readQuestions(given: unknown, most = maxQuestions): Question[] {
  if (!Array.isArray(given)) return [];
  return (given as Question[]).slice(0, most).flatMap((q) => {
    const { kind, story: timeline, text, choices, right, why, own } = q ?? {};
    const isValid =
      Array.isArray(choices) && choices.length <= maxChoices && Number.isInteger(right) && choices[right] !== undefined;
    if (!isValid || !Array.isArray(timeline?.events) || !Array.isArray(timeline.servers)) return [];
    return [
      {
        kind: String(kind),
        story: timeline,
        text: String(text),
        choices: choices.map(String),
        right,
        why: String(why),
        ...(own && { own }),
      },
    ];
  });
}

/** Returns a new paper, which belongs to the class's quiz if one is live. */
export function newPaper(questions: Question[], own: boolean): Paper {
  return {
    test: String(liveQuiz()?.at ?? ""),
    own,
    questions,
    given: questions.map(() => null),
    done: false,
    id: crypto.getRandomValues(new Uint32Array(1))[0]!,
  };
}

/**
 * Returns a new paper about the student's own Raft, or undefined if there are too few questions. All papers of a quiz
 * have the same kinds, so that they compare.
 */
export function ownPaper(questions: Question[]): Paper | undefined {
  if (!liveQuiz()) return questions.length >= minOwnQuestions ? newPaper(questions, true) : undefined;
  const common = questions.filter(({ own }) => !own);
  return common.length === quizLength ? newPaper(common, true) : undefined;
}

export function storedPaper(): Paper | undefined {
  try {
    const kept = JSON.parse(remembered(key) ?? "null") as Paper | null,
      questions = readQuestions(kept?.questions);
    return kept && questions.length > 0 && questions.length === kept.questions.length && Array.isArray(kept.given)
      ? { ...kept, questions }
      : undefined;
  } catch {
    return undefined;
  }
}

/** Reports whether the stored paper belongs to the live quiz, and has an answer. */
export function hasBegunQuiz(): boolean {
  const paper = storedPaper();
  return paper?.test === String(liveQuiz()?.at) && paper.given.some((choice) => choice !== null);
}

/** Reports whether the student has a paper of the class's quiz that takes answers. */
export function hasOpenQuiz(): boolean {
  const paper = liveQuiz() && storedPaper();
  return paper !== undefined && paper.test !== "" && isOpen(paper);
}

/** Stores a new paper, unless the student has begun the live quiz. Returns the paper that is stored then. */
export function storePaper(paper: Paper): Paper {
  return hasBegunQuiz() ? storedPaper()! : write(paper);
}

/** Records an answer on the paper that a tab shows, if that is still open. Returns the stored paper. */
export function answer(shown: Paper, index: number, choice: number): Paper {
  return change(shown, (paper) => {
    const given = paper.given.map((old, i) => (i === index ? choice : old));
    return { ...paper, given, done: paper.test === "" && !given.includes(null) };
  });
}

/** Hands in the paper that a tab shows, if that is still open. Returns the stored paper. */
export function handIn(shown: Paper): Paper {
  return change(shown, (paper) => ({ ...paper, done: true }));
}

function change(shown: Paper, edit: (paper: Paper) => Paper): Paper {
  const stored = storedPaper() ?? shown;
  return isSamePaper(stored, shown) && isOpen(stored) ? write(edit(stored)) : stored;
}

/** Stores a paper so that it survives a reload, and reports a quiz's result to the teacher. */
function write(changed: Paper): Paper {
  const paper = { ...changed, at: Math.max(classTime(), (changed.at ?? 0) + 1) };
  remember(key, JSON.stringify(paper));
  if (paper.test) noteQuizResult(JSON.stringify(resultOf(paper)));
  return paper;
}

/** Reports whether two papers differ at most in their answers. */
export function isSamePaper(a: Paper, b: Paper): boolean {
  const textOf = ({ test, questions }: Paper) => JSON.stringify([test, readQuestions(questions)]);
  return textOf(a) === textOf(b);
}

/** Returns the time that is left for a paper, in milliseconds. Practice has no limit. */
export function timeFor({ test }: Paper): number {
  if (test === "") return Infinity;
  const quiz = classQuiz();
  return String(quiz?.at) === test ? timeLeft(quiz, classTime()) : 0;
}

/** Reports whether a paper takes answers. */
export function isOpen(paper: Paper): boolean {
  return !paper.done && timeFor(paper) > 0;
}

/** Reports whether all solutions may be shown. For a quiz, the teacher must have ended it, or begun another. */
export function isOver({ test, done }: Pick<Paper, "test" | "done">): boolean {
  if (test === "") return done;
  const quiz = classQuiz();
  return quiz !== undefined && (String(quiz.at) !== test || hasEnded(quiz, classTime()));
}

/** Reports whether a paper belongs to the quiz of a class that this browser has left. */
export function hasLeftClass({ test }: Paper): boolean {
  return test !== "" && classQuiz() === undefined;
}

/** Submits the answers of a quiz that is over. From this the teacher learns that none of them is still on its way. */
export function collectPaper(): void {
  const result = readResult(progress().quizResult);
  if (!result || result.done || countAnswers(result) === 0 || !isOver(result)) return;
  noteQuizResult(JSON.stringify({ ...result, done: true }));
}

/** Reports whether the teacher has yet to confirm this browser's answers in the class's latest quiz. */
export function hasUnsentAnswers(): boolean {
  const { facts, delivered } = membership();
  const text = facts?.["exam"]?.[1] ?? "";
  const result = readResult(text);
  return text !== delivered && result?.test === String(classQuiz()?.at) && countAnswers(result) > 0;
}

/** Returns the student's paper from another device, if the teacher counts it in place of this one. */
export function countedInstead(paper: Paper): Result | undefined {
  const [counted] = teachersPapers();
  return counted && isOtherPaper(counted, paper) ? counted : undefined;
}

/** Reports whether the teacher has this student's answers on another paper of the same quiz. */
export function hasOtherPaper(paper: Paper): boolean {
  return teachersPapers().some((result) => isOtherPaper(result, paper));
}

/** Returns what the teacher has of this student in the latest quiz. The paper that counts comes first. */
function teachersPapers(): Result[] {
  return papersOf([0, membership().counted ?? ""]);
}

function isOtherPaper(result: Result, { test, id }: Paper): boolean {
  return result.test === test && result.paper !== undefined && result.paper !== id && countAnswers(result) > 0;
}

export function forgetPaper(): void {
  forget(key);
  fenceOffLateWrites(key);
  forgetQuizResult();
}

export function resultOf({ test, done, questions, given, at, id }: Paper): Result {
  const isSubmitted = done && given.some((choice) => choice !== null);
  const right = Object.fromEntries(questions.map((question, i) => [question.kind, given[i] === question.right]));
  const open = questions.filter((_, i) => given[i] === null).map(({ kind }) => kind);
  return {
    test,
    done: isSubmitted,
    right,
    ...(open.length > 0 && { open }),
    ...(at !== undefined && { at }),
    ...(id !== undefined && { paper: id }),
  };
}
