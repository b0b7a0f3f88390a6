// The menu of the classes that this browser keeps, and of the files of a class.

import { download, h } from "../ui/dom";
import { marksTable } from "./board";
import type { Classroom } from "./classroom";
import {
  codeOfClass,
  fileMost,
  forgetClass,
  keepClass,
  keptClass,
  keptClasses,
  newClass,
  readClass,
  writeClass,
} from "./files";
import { testsOf } from "./results";
import { codeWords } from "./seal";

const forgetWords = "Delete this class with all names and dots from this browser? Only a saved file brings it back.";

/** Returns the menu, and the field with which it opens files. tell says what came of a choice. */
export function classMenu(room: Classroom, tell: (words: string) => void): { menu: HTMLElement; pick: HTMLElement } {
  const menu = h("select", { "aria-label": "Class" });
  const pick = h("input", { type: "file", accept: ".json,.txt", hidden: true });
  const option = (value: string, text: string) => h("option", { value }, text);
  menu.replaceChildren(
    option("", "Class"),
    option("save", "Save the class as a file"),
    option("open", "Open a class from a file"),
    option("marks", "Save a table for the grades"),
    option("new", "Begin a new class"),
    option("forget", "Delete this class from this browser"),
    ...keptClasses()
      .filter(({ code }) => code !== room.code)
      .map(({ code, people }) => option(`code ${code}`, `Go to ${codeWords(code)}, ${people} people`)),
  );
  menu.addEventListener("change", () => {
    const [what, other] = menu.value.split(" "),
      name = `class-${room.code}-${new Date().toISOString().slice(0, 10)}`;
    menu.value = "";
    if (what === "save") {
      download(`${name}.json`, writeClass(room.kept), "application/json");
      tell(
        "Saved. The file opens the class on any computer. It has the private key of the class, so give it to " +
          "nobody.",
      );
    } else if (what === "open") pick.click();
    else if (what === "marks")
      download(`${name}.csv`, `\ufeff${marksTable(room.people, testsOf(room.kept))}`, "text/csv");
    else if (what === "new") goTo(room);
    else if (what === "forget" && confirm(forgetWords)) {
      room.end();
      forgetClass(room.code);
      location.reload();
    } else if (what === "code") goTo(room, keptClass(other));
  });
  pick.addEventListener("change", () => {
    const file = pick.files?.[0];
    pick.value = "";
    if (file) void open(room, file, tell);
  });
  return { menu, pick };
}

async function open(room: Classroom, file: File, tell: (words: string) => void): Promise<void> {
  try {
    if (file.size > fileMost) throw new Error("it is too large to be a class");
    const kept = readClass(await file.text());
    if (codeOfClass(kept) !== room.code) goTo(room, kept);
    else {
      room.add(kept);
      tell(`What ${file.name} knows of this class is added.`);
    }
  } catch (error) {
    tell(`${file.name} cannot be opened: ${(error as Error).message}.`);
  }
}

/** Shows another class in this page. The present one stays in this browser. */
function goTo(room: Classroom, kept = newClass()): void {
  room.end();
  keepClass(kept, codeOfClass(kept));
  location.reload();
}
