// /join/ is for students who cannot scan the QR code. They type the code of the class, and the teacher's
// page sends its public key for it.

import { toLink } from "../ui/bytes";
import { h, say, set } from "../ui/dom";
import { PageHeader } from "../room/elements/page-header";
import { at, signalAddress, leaveFrames } from "../ui/site";
import { applyTheme } from "../ui/theme";
import { newIncarnation } from "./peer";
import { codeOf, codeWords, roomOf, readCode } from "./seal";
import { Signaling } from "./signaling";

/** The teacher's page has this many milliseconds to answer. */
const patience = 5000;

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
const go = h("button", { type: "submit", class: "primary" }, "Join");
const said = h("p", { role: "status" });
const form = h("form", {}, field, go);
document.body.append(
  h(
    "main",
    {},
    h("h1", {}, "Join your class"),
    h("p", {}, "Type the code on the screen in front of the class."),
    form,
    said,
  ),
);

let signaling: Signaling | undefined,
  waiting = 0;

form.addEventListener("submit", (event) => {
  event.preventDefault();
  const code = readCode(field.value);
  if (!code) say(said, "This is no code. Codes have eight consonants, such as KRMT BVGX.");
  else if (signalAddress() === "") say(said, "This site has no classes. Open the address that stands beside the code.");
  else look(code);
});

/** Asks the teacher's page for its key, and goes to the first lesson. */
function look(code: string): void {
  const { token, teacher } = roomOf(code),
    me = newIncarnation();
  const ask = () => signaling!.send(teacher, () => new Uint8Array(1));
  signaling?.end();
  clearTimeout(waiting);
  set(form, "aria-busy", "true");
  say(said, "Looking for the class…");
  waiting = window.setTimeout(() => {
    set(form, "aria-busy", false);
    say(
      said,
      `No class answers to ${codeWords(code)}. Compare the code with the screen. If it is right, your teacher's page is not open yet; this page goes on looking.`,
    );
  }, patience);
  signaling = new Signaling(
    signalAddress(),
    token,
    { id: me, incarnation: me, kind: "student" },
    {
      welcome: ask,
      joined: ask,
      left: () => undefined,
      lost: () => undefined,
      signal: (_, key) => {
        if (codeOf(key) === code) location.assign(at(`learn/#class=${toLink(key)}`));
      },
    },
  );
}
