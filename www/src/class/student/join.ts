// /join/ is for students who cannot scan the QR code. They type the class code, and the teacher's page replies with the
// public key that the QR code would have contained. A browser that has that key already does not need the teacher.

import { forgetChoice } from "../../membership/person";
import { toLink } from "../../ui/bytes";
import { h, say, set } from "../../ui/dom";
import { PageHeader } from "../../ui/page-header";
import { at, signalAddress, leaveFrames } from "../../ui/site";
import { applyTheme } from "../../ui/theme";
import { newIncarnation } from "../net/peer";
import { codeOf, formatCode, roomOf, readCode } from "../net/crypto";
import { Signaling } from "../net/signaling";
import { knownTeacher } from "./enrollment";

/** How long to wait for the teacher's page before showing advice, in milliseconds. */
const replyTimeout = 5000;

leaveFrames();
applyTheme();
customElements.define("tabraft-header", PageHeader);

const field = h("input", {
  type: "text",
  "aria-label": "Code",
  placeholder: "KRMT BVGX",
  maxlength: 40,
  autocomplete: "off",
  autocapitalize: "characters",
  spellcheck: "false",
  autofocus: true,
});
const submit = h("button", { type: "submit", class: "primary" }, "Join");
const status = h("p", { role: "status" });
const form = h("form", {}, field, submit);
document.body.append(
  h(
    "main",
    {},
    h("h1", {}, "Join your class"),
    h("p", {}, "Type the code that is shown on the projector."),
    form,
    status,
  ),
);

let signaling: Signaling | undefined,
  waiting = 0;

form.addEventListener("submit", (event) => {
  event.preventDefault();
  const code = readCode(field.value);
  if (!code) say(status, "That is not a class code. A code has eight consonants, such as KRMT BVGX.");
  else if (signalAddress() === "") say(status, "This site has no classes. Open the address shown with the code.");
  else findClass(code);
});

/** Opens the link to the class of the teacher with a public key, which leads to the first lesson. */
function openClass(key: Uint8Array): void {
  location.assign(at(`learn/#class=${toLink(key)}`));
}

/** Opens a class, after requesting the teacher's public key if necessary. */
function findClass(code: string): void {
  forgetChoice(); // whoever types a code may be another student, and may go on without the teacher
  const known = knownTeacher(code);
  if (known) return openClass(known);
  const { token, teacher } = roomOf(code),
    me = newIncarnation();
  const ask = () => signaling!.send(teacher, () => new Uint8Array(1));
  signaling?.end();
  clearTimeout(waiting);
  set(form, "aria-busy", "true");
  say(status, "Looking for the class…");
  waiting = window.setTimeout(() => {
    set(form, "aria-busy", false);
    say(
      status,
      `No class with the code ${formatCode(code)} was found. Check the code. ` +
        "If it is correct, you will join as soon as your teacher's page is open. " +
        "Until then you can work as a guest, and claim that work when you join.",
    );
  }, replyTimeout);
  signaling = new Signaling(
    signalAddress(),
    token,
    { id: me, incarnation: me, kind: "student" },
    {
      welcome: ask,
      joined: ask,
      left: () => undefined,
      lost: (refusal) => {
        if (!refusal) return;
        clearTimeout(waiting);
        set(form, "aria-busy", false);
        say(status, refusal);
      },
      signal: (_, key) => {
        if (codeOf(key) === code) openClass(key);
      },
    },
  );
}
