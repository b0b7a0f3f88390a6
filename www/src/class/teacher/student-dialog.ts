// The details of one student: what fails, each lesson, gap and test, and the controls to rename, merge or remove.

import { button, dialog, drawOnce, h, say } from "../../ui/dom";
import { ownValue } from "../../ui/own";
import type { Activities } from "./activities";
import type { Student } from "../model/board";
import { capitalize, headingOf, type Activity, type Course } from "../model/course";
import { failureOf, statusText } from "../model/help";
import { normalizeName, refusalOfName } from "../model/names";
import { courseInUse, hasFinished, passedTests } from "../model/standing";

export class StudentDialog {
  #id = "";
  #title = h("h2", { id: "student-title", translate: "no" });
  #progress = h("div", { class: "student-progress" });
  #controls = h("details");
  readonly element: HTMLDialogElement = dialog(
    { class: "brief student", "aria-labelledby": "student-title" },
    h(
      "header",
      { role: "none" },
      this.#title,
      button("✕", () => this.element.close(), { class: "quiet", "aria-label": "Close" }),
    ),
    this.#progress,
    this.#controls,
  );

  constructor(readonly activities: Activities) {}

  open(id: string): void {
    const student = this.activities.room.people.find((one) => one.id === id);
    if (!student) return;
    this.#id = id;
    this.#controls.open = student.merged.length > 0;
    this.#controls.replaceChildren(h("summary", {}, "Rename, merge or remove"), ...this.#controlsFor(student));
    this.element.showModal();
    this.draw();
  }

  /** Keeps the open dialog current. */
  draw(): void {
    if (!this.element.open) return;
    const { room, rules } = this.activities;
    const { people } = room;
    const student = people.find(({ id }) => id === this.#id);
    if (!student) return this.element.close();
    const course = courseInUse(this.activities.course, people);
    const status = statusText(student, course, Date.now());
    const failure = failureOf(student);
    const why = failure ? failure.why || (ownValue(rules, failure.rule) ?? "") : "";
    const { lessons, gaps, tests, serviceTests, number } = student;
    say(this.#title, student.name);
    drawOnce(this.#progress, [this.#id, status, why, number, lessons, gaps, tests, serviceTests, course.length], () => [
      h("p", { class: "summary" }, [status, number && `student number ${number}`].filter(Boolean).join(" · ")),
      h("p", { class: "failure", hidden: why === "" }, why),
      h("dl", {}, ...stepRows(student, course), ...partRows(student, course)),
    ]);
  }

  #controlsFor({ id, name, merged }: Student): HTMLElement[] {
    const { room, outcome } = this.activities;
    const closeAnd = (action: () => void) => {
      this.element.close();
      action();
    };
    const field = h("input", { type: "text", value: name, "aria-label": "Name", autocomplete: "off" });
    field.addEventListener("input", () => field.setCustomValidity(""));
    const rename = h("form", { class: "actions" }, field, h("button", { type: "submit" }, "Rename"));
    rename.addEventListener("submit", (event) => {
      event.preventDefault();
      field.setCustomValidity(refusalOfName(field.value));
      if (!field.reportValidity()) return;
      closeAnd(() => room.rename(id, field.value));
      const [wanted, label] = [normalizeName(field.value), room.people.find((one) => one.id === id)?.name];
      if (label === wanted) return;
      outcome.emit(
        `This row is shown as “${label}”, because another row had the name “${wanted}” first, and exports must ` +
          "not mix them up. Choose another name, such as one with an initial.",
      );
    });
    const others = room.people.filter((one) => one.id !== id);
    const other = h(
      "select",
      { "aria-label": "The student's other row", required: true },
      h("option", { value: "" }, "Joined twice? Choose the other row"),
      ...others.map((one) => h("option", { value: one.id }, one.name)),
    );
    const submit = h("button", {}, "Merge");
    const merge = h("form", { class: "actions", hidden: others.length === 0 }, other, submit);
    other.addEventListener("change", () => {
      const chosen = others.find((one) => one.id === other.value);
      say(submit, chosen ? `Merge, and keep the name “${chosen.name}”` : "Merge");
    });
    merge.addEventListener("submit", (event) => {
      event.preventDefault();
      closeAnd(() => room.mergeRows(id, other.value));
      const kept = room.people.find((one) => one.id === other.value)?.name;
      outcome.emit(`The rows are merged as “${kept}”. To undo that, click the name on the board.`);
    });
    const separate = (row: string) => {
      closeAnd(() => room.separate(row));
      outcome.emit("The merge is undone.");
    };
    const remove = button("Remove from the class", () => closeAnd(() => room.remove(id, true)), { class: "danger" });
    const undo = merged.map((row) =>
      h(
        "p",
        { class: "actions" },
        button(`Undo the merge of ${row.name} and ${row.into}`, () => separate(row.id)),
      ),
    );
    return [rename, merge, ...undo, remove];
  }
}

/** Returns a mark for a lesson, a gap or a test. */
function mark(text: string, title: string, done: boolean): HTMLElement {
  return h("li", { title, "data-done": done }, done ? `✓ ${text}` : text);
}

function stepRows(student: Student, course: Course): HTMLElement[] {
  return (["lesson", "gap"] as const).flatMap((kind) => {
    const marks = course
      .filter((activity) => activity.kind === kind)
      .map((activity) => mark(activity.label.split(" ")[1]!, headingOf(activity), hasFinished(student, activity)));
    return marks.length > 0 ? [h("dt", {}, capitalize(`${kind}s`)), h("dd", {}, h("ul", {}, ...marks))] : [];
  });
}

/** Names the tests of a part only while some, but not all of them, have passed. */
function partRows(student: Student, course: Course): HTMLElement[] {
  const describe = (part: Activity) => {
    const passed = passedTests(student, part);
    if (passed === part.tests.length) return h("ul", {}, mark(`all ${passed} tests`, headingOf(part), true));
    if (passed === 0 || part.service) return `${passed} of ${part.tests.length} tests`;
    const marks = part.tests.map(({ id, name }) => mark(name, headingOf(part), student.tests.includes(id)));
    return h("ul", { translate: "no" }, ...marks);
  };
  return course
    .filter(({ kind }) => kind === "part")
    .flatMap((part) => [h("dt", {}, capitalize(part.label)), h("dd", {}, describe(part))]);
}
