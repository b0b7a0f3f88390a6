// Shares a link to this story at this moment. The dialog has it as a QR code, too, for everybody in
// the room.

import { copy } from "../ui/clipboard";
import { button, dialog, h, showOnce } from "../ui/dom";
import { qrCode } from "../ui/qr";
import { at, forOthers } from "../ui/site";

/** Copies the link and shows it, with the HTML that embeds the stage in another page. */
export async function share(hash: string): Promise<void> {
  const address = async (page: string) => {
    const here = at(page) + hash;
    return (await forOthers(new URL(here)))[0] ?? here;
  };
  const [link, embedded] = await Promise.all([address("learn/"), address("embed/")]);
  const copied = await copy(link);
  const field = (label: string, value: string) =>
    h("label", {}, label, h("input", { type: "text", readonly: true, value }));
  const shown = dialog(
    { class: "share", "aria-labelledby": "share-title" },
    h("h2", { id: "share-title" }, copied ? "Copied" : "Copy this link"),
    qrCode(link, "The link as a QR code"),
    field("Opens this story at this moment", link),
    field("Shows it in a page of your own", `<iframe src="${embedded}" width="900" height="560"></iframe>`),
    button("Done", () => shown.close(), { class: "primary" }),
  );
  shown.addEventListener("focusin", ({ target }) => {
    if (target instanceof HTMLInputElement) target.select();
  });
  showOnce(shown);
}
