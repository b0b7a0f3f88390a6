// A student's page in a class. class-door.ts adds it to each page with a header. It tells the teacher what was
// done in this browser, and does what the teacher asks for.

import { toLink } from "../ui/bytes";
import { classKey } from "./entry";
import type { Client } from "../client/client";
import { pack } from "../learn/link";
import { linkFields } from "../ui/link";
import { remember, remembered } from "../client/web-storage";
import { noted, noteLesson, noteWork, progress } from "../ui/progress";
import { at, signalAddress } from "../ui/site";
import { ClassLine, type Contact } from "./class-line";
import { word } from "./facts";
import { loadLab } from "./load-lab";
import { inOneRaft, Member, newMembership, wordsOf } from "./member";
import { newIncarnation, type Peer } from "./peer";
import { codeOf, idOf, keysOf, Letters, roomOf, readKey, signed } from "./seal";
import { Signaling } from "./signaling";

/** The largest packed run that fits into a letter. */
const runMost = 32_000;

/** What the calls of the student's page give to scripts. */
export interface Me {
  id: string;
  name: string;
  teacher: boolean;
}

declare global {
  interface Window {
    classroom?: object;
  }
}

/** Phones are too small for the lab's compiler. */
const laptop = () => !matchMedia("(pointer: coarse)").matches;

customElements.define("class-line", ClassLine);
begin();

/** Enters the class that the address names. Returns the code of the browser's class. */
function enter(): string | undefined {
  const asked = linkFields(location.hash),
    teacher = readKey(asked.get("class")),
    mine = readKey(asked.get("me"));
  if (asked.has("class")) {
    const rest = location.hash
      .slice(1)
      .split("&")
      .filter((field) => !/^(?:class|me)=/i.test(field))
      .join("&");
    history.replaceState(null, "", `${location.pathname}${location.search}${rest && `#${rest}`}`);
    if (!teacher) return undefined;
    const code = codeOf(teacher),
      shelf = `${classKey}.${code}`;
    if (mine || !remembered(shelf)) {
      const { publicKey, secretKey } = keysOf(mine);
      remember(shelf, JSON.stringify(newMembership(toLink(teacher), toLink(secretKey), idOf(publicKey))));
    }
    remember(classKey, code);
  }
  return remembered(classKey) ?? undefined;
}

function begin(): void {
  const line = document.createElement("class-line") as ClassLine,
    code = enter(),
    shelf = `${classKey}.${code}`;
  document.querySelector("tabraft-header > .theme")!.before(line);
  const member = new Member({ read: () => remembered(shelf), write: (text) => remember(shelf, text) }, () =>
    Date.now(),
  );
  const { kept } = member,
    key = readKey(kept?.key),
    secret = readKey(kept?.secret);
  if (!code || !key || !secret) {
    line.damaged();
    return;
  }
  const { publicKey } = keysOf(secret),
    id = idOf(publicKey),
    { token, teacher } = roomOf(code),
    letters = new Letters(secret, key);
  /** The teacher's pages that have proved to be his or hers. */
  const teachers = new Set<string>();
  let connected = false,
    loading = false;

  const contact = (): Contact => (member.out ? "out" : !connected ? "offline" : teachers.size > 0 ? "here" : "away");
  const send = (letter: object, about = "") =>
    signaling.send(teacher, () => signed(publicKey, letters.seal(letter)), about);
  const tell = () => send(member.letter());
  const draw = () => line.draw(member, contact());
  const isTeacher = (peer: Peer) => peer.kind === "teacher" && peer.id === teacher;
  const notice = () => {
    const told = {
      ...wordsOf(progress()),
      ...(laptop() && { laptop: "yes" }),
      ...("lab" in window && { lab: "ready" }),
    };
    if (member.notice(told)) tell();
    draw();
  };
  /** Does what the teacher has said to everybody, if somebody looks at this page. */
  const obey = () => {
    if (document.hidden) return;
    line.pause(contact() === "here" && word(member.said, "pause") === "on");
    const asked = word(member.said, "ask") || word(member.said, "answer");
    line.ask(contact() === "here" ? asked : "", (lesson, guess) => noteLesson(lesson, { guess }));
    const where = member.out ? undefined : member.order();
    if (where?.startsWith("lesson ")) location.assign(at(`learn/#lesson=${Number(where.slice(7))}`));
    else if (where === "exam") location.assign(at(progress().tests > 0 && laptop() ? "lab/#exam" : "lab/exam/"));
    else if (where?.startsWith("room ")) location.assign(at(`#${where.slice(5)}`));
  };

  /** Gives the page's server the person's name while all phones are one Raft. So the class sees whose phone leads. */
  const nameServer = () => {
    const server = window.tabraft as Client | undefined,
      state = server?.state();
    if (!state || state.room.name !== member.kept?.room) return;
    noteWork(inOneRaft);
    if (state.name !== member.called) server!.notify("name", { name: member.called });
  };

  const signaling = new Signaling(
    signalAddress(),
    token,
    { id, incarnation: newIncarnation(), kind: "student" },
    {
      welcome: (peers) => {
        connected = true;
        if (peers.some(isTeacher)) tell();
        draw();
      },
      // After the teacher's page came back, not everybody tells at the same moment.
      joined: (peer) => {
        if (isTeacher(peer)) setTimeout(tell, Math.random() * 1000);
      },
      left: (peer) => {
        teachers.delete(peer.incarnation);
        draw();
        obey();
      },
      signal: (from, payload) => {
        const before = member.kept?.tells,
          letter = member.hear(letters.open(payload));
        if (!letter) return;
        if (member.kept?.tells !== before) window.dispatchEvent(new Event(noted)); // the lab's page draws what is open
        teachers.add(from.incarnation);
        if (letter.want) void showRun(letter.want);
        if (letter.load && !loading) {
          loading = true;
          void loadLab()
            .catch(() => false)
            .then((done) => {
              loading = false;
              if (done && member.notice({ lab: "ready" })) tell();
            });
        }
        draw();
        nameServer();
        obey();
      },
      lost: () => {
        connected = false;
        teachers.clear();
        draw();
        obey();
      },
    },
  );

  /** Sends a run that broke this rule, for the projector. */
  async function showRun(rule: string): Promise<void> {
    const run = window.lab?.failures().find(({ finding, story }) => finding?.rule === rule && story);
    const story = run && (await pack(JSON.stringify(run.story)));
    if (story && story.length <= runMost) send({ run: { rule, story } }, "run");
  }

  line.begin({
    rename: (name) => {
      const refused = member.rename(name);
      if (!refused) tell();
      draw();
      return refused;
    },
    id,
    link: at(`learn/#class=${toLink(key)}&me=${toLink(secret)}`),
    leave: () => {
      remember(classKey, "");
      location.reload();
    },
  });
  for (const event of [noted, "storage"]) addEventListener(event, notice);
  document.addEventListener("visibilitychange", obey);
  const serve = () => {
    nameServer();
    window.tabraft!.on("role", nameServer); // a new server may take the place of this one
  };
  if (window.tabraft) serve();
  else addEventListener("tabraft", serve);
  notice();
  window.classroom = {
    me: (): Me => ({ id, name: member.name, teacher: contact() === "here" }),
    rename: (name: string) => {
      const refused = member.rename(String(name));
      if (refused) throw new Error(refused);
      tell();
      draw();
    },
  };
}
