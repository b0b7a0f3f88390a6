// Delivers the work of earlier students at this computer, which they may have done while the teacher's page was closed.

import { signalAddress } from "../../ui/site";
import { Cipher, idOf, keysOf, readKey, roomOf, withSender } from "../net/crypto";
import type { Member, StudentMessage, TeacherMessage } from "../model/member";
import { newIncarnation, type Peer } from "../net/peer";
import { protocol } from "../model/protocol";
import { Signaling } from "../net/signaling";

/** Connects as each of those students, until the teacher has confirmed. `teacherKey` is the teacher's public key. */
export function deliverUnsent(code: string, teacherKey: Uint8Array, member: Member): void {
  const { token, teacher } = roomOf(code);
  const isTeacher = (peer: Peer) => peer.kind === "teacher" && peer.id === teacher;
  for (const { secret, facts, papers = {} } of member.membership?.unsent ?? []) {
    const { publicKey, secretKey } = keysOf(readKey(secret)),
      cipher = new Cipher(secretKey, teacherKey),
      message: StudentMessage = { protocol, told: facts, papers, absent: true };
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
          member.forgetUnsent(secret);
          signaling.end();
        },
        left: () => undefined,
        lost: () => undefined,
      },
    );
  }
}
