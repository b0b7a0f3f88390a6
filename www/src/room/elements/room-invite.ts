// <tabraft-invite> of the first page, which can also renew the room's link.

import { live } from "../live";
import { InviteDialog } from "../../ui/invite-dialog";

export class RoomInvite extends InviteDialog {
  protected override readonly room = live;
}
