// The Class menu: limits help, saves and opens class files, and switches between the classes in this browser.

import { button, download, h, popover } from "../../ui/dom";
import { count } from "../../ui/labels";
import type { Activities } from "./activities";
import { showDisclosure } from "./disclosure-dialog";
import { progressCsv } from "./export";
import type { Classroom } from "./classroom";
import {
  addClass,
  chooseClass,
  codeOfClass,
  maxFileSize,
  deleteClass,
  storedClasses,
  newClass,
  readClass,
  writeClass,
} from "./storage";
import { formatCode } from "../net/crypto";

const deleteWarning = "Delete this class with all names and progress? Only a saved file can restore it.";
const makeSpace = "Save your other classes as files, and delete them from this browser.";
/** A class that is open can grow beyond what the browser stores. */
const openOlderFile = "If it is still too large, open an older file of this class first.";

/**
 * Returns the menu and its hidden file input. `report` shows the outcome of an action. `isMadeUp` says that the page
 * has created its class unasked, because the browser had none.
 */
export function classMenu(
  activities: Activities,
  report: (text: string) => void,
  isMadeUp: boolean,
): { menu: HTMLElement; pick: HTMLElement } {
  const { room } = activities;
  const pick = h("input", { type: "file", accept: ".json,.txt", hidden: true });
  const fileName = () => `class-${room.code}-${new Date().toISOString().slice(0, 10)}`;
  const menu = popover(
    "Class",
    button("Limit help with failed tests…", () => showDisclosure(activities)),
    button("Save as a file", () => {
      download(`${fileName()}.json`, writeClass(room.stored), "application/json");
      report("Saved. The file opens this class on any computer. It contains the private key, so do not share it.");
    }),
    button("Open a file", () => pick.click()),
    button("Export progress as CSV", () => {
      const { course } = activities;
      if (course.length === 0) return report("The export needs the activities, which have not loaded yet.");
      room.refresh();
      download(`${fileName()}.csv`, `\ufeff${progressCsv(room.people, course, room.quizzes)}`, "text/csv");
    }),
    button("Start a new class", () => {
      const added = newClass();
      if (addClass(added)) switchClass(room, codeOfClass(added));
      else report(`This browser cannot hold another class. ${makeSpace}`);
    }),
    ...storedClasses()
      .filter(({ code }) => code !== room.code)
      .map(({ code, people }) =>
        button(`Switch to ${formatCode(code)} (${count(people, "student")})`, () => switchClass(room, code)),
      ),
    button("Delete from this browser", () => {
      if (!confirm(deleteWarning)) return;
      room.end();
      deleteClass(room.code);
      location.reload();
    }),
  );
  pick.addEventListener("change", () => {
    const file = pick.files?.[0];
    pick.value = "";
    if (file) void open(room, file, report, isMadeUp);
  });
  return { menu, pick };
}

async function open(room: Classroom, file: File, report: (text: string) => void, isMadeUp: boolean): Promise<void> {
  try {
    if (file.size > maxFileSize) throw new Error("it is too large for a browser");
    const kept = readClass(await file.text());
    const code = codeOfClass(kept);
    if (code === room.code) {
      room.add(kept);
      report(`${file.name} was merged into this class.`);
    } else if (addClass(kept)) {
      const { people, said } = room.stored;
      if (isMadeUp && Object.keys({ ...people, ...said }).length === 0) deleteClass(room.code);
      switchClass(room, code);
    } else {
      report(`${file.name} cannot be opened: this browser cannot hold it. ${makeSpace} ${openOlderFile}`);
    }
  } catch (error) {
    report(`${file.name} cannot be opened: ${(error as Error).message}.`);
  }
}

/** Switches this page to another class. The current one remains stored in this browser. */
function switchClass(room: Classroom, code: string): void {
  room.end();
  chooseClass(code);
  location.reload();
}
