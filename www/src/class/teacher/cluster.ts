// Forms one Raft cluster of the teacher's new tab and all students' pages.

import { noteClassRoom } from "../../membership/teacher-room";
import { at } from "../../ui/site";
import { sleep } from "../../platform/sleep";
import type { Activities } from "./activities";

/** The timeout for the new room to open, in milliseconds. */
const roomTimeout = 60_000;
/** How long to wait for students to join the new room, in milliseconds. */
const joinTimeout = 5 * 60_000;

/** Opens a new room, and sends the class there. */
export async function formCluster(activities: Activities, report: (text: string) => void): Promise<void> {
  const tab = window.open(at("#new=class"), "_blank"),
    until = Date.now() + roomTimeout;
  report(
    tab
      ? "The room opens in a new tab. The class follows when it is ready…"
      : "Your browser blocked the new tab. Allow pop-ups for this page, and try again.",
  );
  while (tab && !tab.closed && Date.now() < until) {
    const invitation = tab.tabraft?.state().room.link;
    if (invitation) {
      noteClassRoom(tab.tabraft!.state().room);
      activities.sendTo(`room ${new URL(invitation).hash.slice(1)}`);
      return transferToStudent(tab);
    }
    await sleep(200);
  }
  if (tab) report("The room did not open, so the class stays where it is.");
}

/**
 * Transfers leadership to a student's server once there are three voters, so that the class can try closing the
 * leader's page while the teacher's tab stays open.
 */
async function transferToStudent(tab: Window): Promise<void> {
  for (const until = Date.now() + joinTimeout; !tab.closed && Date.now() < until; await sleep(1000)) {
    const { id, leader, members } = tab.tabraft!.state(),
      voters = members.filter(({ voter }) => voter);
    const phone = voters.find(({ self, reachable }) => !self && reachable);
    if (leader !== id && leader !== "") return;
    // The transfer fails if the phone has just left.
    if (phone && voters.length >= 3) await tab.tabraft!.transfer(phone.id).catch(() => undefined);
  }
}
