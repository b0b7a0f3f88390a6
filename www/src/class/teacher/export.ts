// The export of a class's progress. Teachers' spreadsheets refer to its columns, so new ones go at the end.

import type { Student } from "../model/board";
import type { Activity, Course } from "../model/course";
import { countCorrect, quizTime } from "../model/marks";
import { hasFinished, passedTests, scoresOf } from "../model/standing";

interface Column {
  title: string;
  cell(student: Student): string | number;
}

/** Returns what the board shows as CSV. `quizzes` has the start times of the class's quizzes. */
export function progressCsv(people: readonly Student[], course: Course, quizzes: readonly string[]): string {
  const columns = columnsOf(course, quizzes.length > 0 ? quizzes : [""]);
  const rows = people.map((student) => columns.map(({ cell }) => cell(student)));
  return [columns.map(({ title }) => title), ...rows].map((row) => `${row.map(quote).join(",")}\r\n`).join("");
}

function columnsOf(course: Course, quizzes: readonly string[]): Column[] {
  const parts = course.filter(({ kind }) => kind === "part");
  const raftTests = parts.flatMap(({ service, tests }) => (service ? [] : tests.map(({ id }) => id)));
  const finished = (student: Student, kind: Activity["kind"]) =>
    course
      .filter((activity) => activity.kind === kind && hasFinished(student, activity))
      .map(({ label }) => label.split(" ")[1])
      .join(" ");
  const isOnlyQuiz = quizzes.length === 1;
  return [
    { title: "Name", cell: ({ name }) => name },
    { title: "Lessons", cell: (student) => scoresOf(student, course).lessons.done },
    { title: "Gaps", cell: (student) => scoresOf(student, course).gaps.done },
    { title: "Tests", cell: (student) => scoresOf(student, course).tests.done },
    { title: "Lessons done", cell: (student) => finished(student, "lesson") },
    { title: "Gaps filled", cell: (student) => finished(student, "gap") },
    { title: "Tests passed", cell: ({ tests }) => tests.filter((id) => raftTests.includes(id)).join(" ") },
    ...quizzes.flatMap((quiz, i) =>
      markColumns(quiz, isOnlyQuiz ? "Questions right" : `Questions right in quiz ${i + 1} (${quizTime(quiz)})`),
    ),
    { title: "Student number", cell: ({ number }) => number },
    ...parts.filter(({ service }) => service).map(serviceColumn),
    ...quizzes.map((quiz, i) => submittedColumn(quiz, isOnlyQuiz ? "Quiz submitted" : `Quiz ${i + 1} submitted`)),
  ];
}

function markColumns(quiz: string, title: string): Column[] {
  return [
    { title, cell: ({ results }) => (results[quiz] ? countCorrect(results[quiz]) : "") },
    { title: "of", cell: ({ results }) => (results[quiz] ? Object.keys(results[quiz].right).length : "") },
  ];
}

function serviceColumn(part: Activity): Column {
  return { title: `Tests passed in ${part.label}`, cell: (student) => passedTests(student, part) };
}

/** The cell is empty for a student who has no paper. */
function submittedColumn(quiz: string, title: string): Column {
  const cell = ({ results }: Student) => {
    if (!results[quiz]) return "";
    return results[quiz].done ? "yes" : "no";
  };
  return { title, cell };
}

/** Quotes a cell, and escapes a text that a spreadsheet would evaluate as a formula. */
function quote(cell: string | number): string {
  const text = /^[=+\-@\t\r\n|%]/.test(String(cell)) ? `'${cell}` : String(cell);
  return `"${text.replaceAll('"', '""')}"`;
}
