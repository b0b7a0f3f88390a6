// One Raft of all phones: a room of real tabs, to which the class comes.

import { noteClassRoom } from "../room/left-room";
import { at } from "../ui/site";
import { sleep } from "../client/store";
import type { Classroom } from "./classroom";

/** The new room has this many milliseconds to open. */
const roomWithin = 60_000;
/** The phones have this many milliseconds to come to it. */
const phonesWithin = 5 * 60_000;

/** Opens a new room, and takes the class there. */
export async function openRoom(room: Classroom, tell: (words: string) => void): Promise<void> {
  const tab = window.open(at("#new=class"), "_blank"),
    until = Date.now() + roomWithin;
  tell(
    tab
      ? "The room opens in a new tab. The class follows when it is ready…"
      : "Your browser did not open the tab. Allow it to open windows for this page, and press again.",
  );
  while (tab && !tab.closed && Date.now() < until) {
    const invitation = tab.tabraft?.state().room.link;
    if (invitation) {
      noteClassRoom(tab.tabraft!.state().room);
      room.say("go", `room ${new URL(invitation).hash.slice(1)}`);
      tell(
        "The class is on its way. Five servers vote, your new tab among them, and the others stand by. " +
          "“Everybody to this lesson” brings all back.",
      );
      return letPhoneLead(tab);
    }
    await sleep(200);
  }
}

/** Lets a student's server lead as soon as three vote. So the class can close the leader, and the teacher's
 * tab stays. */
async function letPhoneLead(tab: Window): Promise<void> {
  for (const until = Date.now() + phonesWithin; !tab.closed && Date.now() < until; await sleep(1000)) {
    const { id, leader, members } = tab.tabraft!.state(),
      voters = members.filter(({ voter }) => voter);
    const phone = voters.find(({ self, reachable }) => !self && reachable);
    if (leader !== id && leader !== "") return;
    // The phone may just have gone.
    if (phone && voters.length >= 3) await tab.tabraft!.transfer(phone.id).catch(() => undefined);
  }
}
