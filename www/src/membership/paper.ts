// A student's paper: the questions of a quiz or of practice, the answers given, and their storage. lab/exam shows it.
//
// A person has one paper in each class, which all of their tabs share. Each change is made to the stored paper, and not
// to a tab's copy. Its questions are large and never change, so they are in the person's database "tabraft-papers".
// The rest is in localStorage, so that an answer is stored at once.

import { membership } from "./entry";
import { papersOf } from "./record";
import { classOf, keep, perClass, personal, storageFull } from "./person";
import { Database } from "../platform/indexed-db";
import { rememberedAs } from "../platform/web-storage";
import { noteQuizResult, progress } from "../ui/progress";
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

/** A paper as localStorage has it. Releases without people kept the questions there, too. */
export type StoredPaper = Omit<Paper, "questions"> & { questions?: unknown };

const key = "tabraft.exam";
const database = () => new Database(personal("tabraft-papers"), "questions");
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

export function storedPaper(): StoredPaper | undefined {
  const kept = rememberedAs<Partial<StoredPaper>>(perClass(key), {});
  return Array.isArray(kept.given) ? (kept as StoredPaper) : undefined;
}

/** Returns the stored paper with its questions, if the browser still has those. */
export async function loadPaper(): Promise<Paper | undefined> {
  const kept = storedPaper();
  if (!kept) return undefined;
  const read = () => database().read((store) => store.get([classOf(), kept.id ?? 0]));
  const questions = readQuestions(kept.questions ?? (await read().catch(() => undefined)));
  return questions.length > 0 && questions.length === kept.given.length ? latest({ ...kept, questions }) : undefined;
}

/** Returns a paper that a tab shows with its stored answers, unless another paper has replaced it. */
export function latest(shown: Paper): Paper {
  const stored = storedPaper();
  return stored && isSamePaper(stored, shown) ? { ...stored, questions: shown.questions } : shown;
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
export async function storePaper(paper: Paper): Promise<Paper> {
  const [code, old] = [classOf(), storedPaper()];
  const change = (body: (store: IDBObjectStore) => void) =>
    database()
      .run("readwrite", body)
      .catch(() => window.dispatchEvent(new Event(storageFull)));
  await change((store) => store.put(paper.questions, [code, paper.id!]));
  const kept = (hasBegunQuiz() && (await loadPaper())) || beginPaper(paper);
  const unused = kept.id === paper.id ? old : paper;
  if (unused) void change((store) => store.delete([code, unused.id ?? 0]));
  return kept;
}

/** Makes a paper the stored one. storePaper also stores its questions. */
export function beginPaper({ questions, ...paper }: Paper): Paper {
  return write(paper, questions);
}

/** Records an answer on the paper that a tab shows, if that is still open. Returns it with its stored answers. */
export function answer(shown: Paper, index: number, choice: number): Paper {
  return change(shown, (paper) => {
    const given = paper.given.map((old, i) => (i === index ? choice : old));
    return { ...paper, given, done: paper.test === "" && !given.includes(null) };
  });
}

/** Hands in the paper that a tab shows, if that is still open. Returns it with its stored answers. */
export function handIn(shown: Paper): Paper {
  return change(shown, (paper) => ({ ...paper, done: true }));
}

function change(shown: Paper, edit: (paper: StoredPaper) => StoredPaper): Paper {
  const stored = storedPaper();
  return stored && isSamePaper(stored, shown) && isOpen(stored) ? write(edit(stored), shown.questions) : latest(shown);
}

/** Stores a paper so that it survives a reload, and reports a quiz's result to the teacher. */
function write(changed: StoredPaper, questions: Question[]): Paper {
  const stored = { ...changed, at: Math.max(classTime(), (changed.at ?? 0) + 1) };
  const paper = { ...stored, questions };
  keep(perClass(key), JSON.stringify(stored));
  if (paper.test) noteQuizResult(JSON.stringify(resultOf(paper)));
  return paper;
}

/** Reports whether two papers differ at most in their answers. */
export function isSamePaper(a: StoredPaper, b: StoredPaper): boolean {
  return a.test === b.test && a.id === b.id;
}

/** Returns the time that is left for a paper, in milliseconds. Practice has no limit. */
export function timeFor({ test }: StoredPaper): number {
  if (test === "") return Infinity;
  const quiz = classQuiz();
  return String(quiz?.at) === test ? timeLeft(quiz, classTime()) : 0;
}

/** Reports whether a paper takes answers. */
export function isOpen(paper: StoredPaper): boolean {
  return !paper.done && timeFor(paper) > 0;
}

/** Reports whether all solutions may be shown. For a quiz, the teacher must have ended it, or begun another. */
export function isOver({ test, done }: Pick<Paper, "test" | "done">): boolean {
  if (test === "") return done;
  const quiz = classQuiz();
  return quiz !== undefined && (String(quiz.at) !== test || hasEnded(quiz, classTime()));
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
