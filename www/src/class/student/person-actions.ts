// What the header offers a person: to hand the computer over, and to take their work away from it.

import { OtherCodeIsOpen, savedFileOf } from "../../coursework/work-database";
import { fullText, reloadForPerson } from "../../membership/entry";
import { forgetChoice, pagePerson, recordOf, setSoleUser } from "../../membership/person";
import { removePerson } from "../../membership/removal";
import { causeOf } from "../../platform/indexed-db";
import { button, dialog, download, h, onKey, popover, say, showOnce } from "../../ui/dom";
import { formatList } from "../../ui/labels";
import { formatCode } from "../net/crypto";
import { welcome } from "./arrival-dialog";
import { signOut } from "./enrollment";
import { nameOf, recordProgressOf } from "./memberships";
import { classesOf, deliverUnsent, hasUnsentWork } from "./unsent";

/** Returns the buttons for the page's person, who is not the guest. */
export function personActions(): HTMLElement[] {
  const goAway = () => {
    signOut();
    reloadForPerson();
  };
  return [
    button("Sign out", goAway),
    button("Switch person", () => void switchPerson()),
    button("Save my work and remove it from this computer", offerRemoval, { class: "quiet" }),
  ];
}

/** Returns the header's item for somebody who is in no class, or is not known. */
export function personItem(isKnown: boolean): HTMLElement {
  const record = isKnown && recordOf();
  const item = record
    ? popover(h("span", { translate: "no" }, nameOf(record)), ...personActions())
    : button("Sign in", () => void switchPerson(), { class: "quiet" });
  return h("div", { class: "person" }, item);
}

async function switchPerson(): Promise<void> {
  setSoleUser(null);
  forgetChoice();
  await welcome();
  reloadForPerson();
}

function offerRemoval(): void {
  const id = pagePerson();
  const fileName = `${nameOf(recordOf(id)!)}.txtar`; // the downloads of a shared computer have other students' files
  const [saved, unsent] = [h("p", { role: "status" }), h("p", { class: "refused", role: "status" })];
  const remove = button("Remove my work", () => (removePerson(id) ? reloadForPerson() : say(saved, fullText)), {
    class: "danger",
    disabled: true,
  });
  const save = async () => {
    const text = await savedFileOf(id);
    if (text) download(fileName, text, "text/plain");
    const advice = "Take that file with you, and delete it from the downloads. The lab opens it anywhere.";
    say(saved, text ? `Your code is in the download ${fileName}. ${advice}` : "You have no code in the lab.");
    remove.disabled = false;
  };
  const warn = () => {
    const codes = classesOf(id).filter((code) => hasUnsentWork(code, id));
    const warning =
      `The teacher of class ${formatList(codes.map(formatCode))} has not confirmed your latest progress. ` +
      "It may be lost unless you wait until the teacher's page is open.";
    say(unsent, codes.length > 0 ? warning : "");
  };
  const shown = dialog(
    { class: "class-removal", "aria-labelledby": "class-removal-title" },
    h("h2", { id: "class-removal-title", tabindex: -1, autofocus: true }, "Remove your work from this computer?"),
    h(
      "p",
      {},
      "That deletes your name, your code with its earlier versions, your check marks and your answer sheets. Your " +
        "teacher keeps your row. To go on in that row, cancel, and first choose “Continue on another device”.",
    ),
    saved,
    unsent,
    h(
      "div",
      { class: "actions" },
      remove,
      button("Cancel", () => shown.close()),
    ),
  );
  onKey(shown, (event) => event.stopPropagation()); // the page behind it binds keys, too
  showOnce(shown);
  recordProgressOf(id);
  for (const code of classesOf(id)) deliverUnsent(code, id, warn);
  warn();
  save().catch((error: unknown) => {
    const unreadable = `Your code cannot be read, so it is not removed: ${causeOf(error)}.`;
    say(saved, error instanceof OtherCodeIsOpen ? error.message : unreadable);
  });
}
