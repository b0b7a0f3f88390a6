// Delivers the work of people who are not at the computer, which they may have done while the teacher was away.

import { checksumOfText } from "../../coursework/archive";
import { classKey } from "../../membership/entry";
import { keep, pagePerson, people, personal } from "../../membership/person";
import type { Membership } from "../../membership/state";
import { remembered, storedKeys } from "../../platform/web-storage";
import { signalAddress } from "../../ui/site";
import { Cipher, idOf, keysOf, readKey, roomOf, withSender } from "../net/crypto";
import type { StudentMessage, TeacherMessage } from "../model/member";
import { newIncarnation, type Peer } from "../net/peer";
import { protocol } from "../model/protocol";
import { Signaling } from "../net/signaling";
import { membershipKey, membershipOf, recordProgressOf } from "./memberships";

/** The key of the checksum of what the teacher has confirmed. */
const sentKey = (code: string, id: string) => `${membershipKey(code, id)}.sent`;
const checksumOf = ({ facts, papers }: Membership) => String(checksumOfText(JSON.stringify([facts, papers])));

/** Returns the codes of all classes that a person has joined. */
export function classesOf(id: string): string[] {
  const prefix = personal(`${classKey}.`, id);
  const codes = new Set(storedKeys(prefix).map((key) => key.slice(prefix.length).split(".")[0]!));
  return [...codes].filter((code) => membershipOf(code, id));
}

export function hasUnsentWork(code: string, id: string): boolean {
  const membership = membershipOf(code, id);
  return membership !== undefined && remembered(sentKey(code, id)) !== checksumOf(membership);
}

/** Delivers what this browser's other people have for a class. */
export function deliverForOthers(code: string): void {
  for (const { id } of people().filter(({ id }) => id !== pagePerson() && membershipOf(code, id))) {
    recordProgressOf(id);
    deliverUnsent(code, id);
  }
}

/** Connects as a person, if the teacher may lack some of their work, until the teacher has confirmed it. */
export function deliverUnsent(code: string, id: string, delivered = (): void => undefined): void {
  if (!hasUnsentWork(code, id)) return;
  const membership = membershipOf(code, id)!;
  const { token, teacher } = roomOf(code);
  const isTeacher = (peer: Peer) => peer.kind === "teacher" && peer.id === teacher;
  const { publicKey, secretKey } = keysOf(readKey(membership.secret)),
    cipher = new Cipher(secretKey, readKey(membership.key)!),
    message: StudentMessage = { protocol, told: membership.facts, papers: membership.papers ?? {}, absent: true };
  const send = () => signaling.send(teacher, () => withSender(publicKey, cipher.encrypt(message)));
  const signaling: Signaling = new Signaling(
    signalAddress(),
    token,
    { id: idOf(publicKey), incarnation: newIncarnation(), kind: "student" },
    {
      welcome: (peers) => peers.some(isTeacher) && send(),
      joined: (peer) => isTeacher(peer) && send(),
      signal: (_, payload) => {
        // Messages for the student's other devices arrive here too.
        if (!(cipher.decrypt(payload) as TeacherMessage | undefined)?.gotAbsent) return;
        keep(sentKey(code, id), checksumOf(membership));
        signaling.end();
        delivered();
      },
      left: () => undefined,
      lost: () => undefined,
    },
  );
}
