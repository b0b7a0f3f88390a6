// The Share dialog: a link to this scenario at this moment, also as a QR code and as an iframe.

import { copy } from "../ui/clipboard";
import { button, dialog, h, showOnce } from "../ui/dom";
import { qrCapacity, qrCode } from "../ui/qr";
import { at, shareableLinks } from "../ui/site";

/** Copies the link and shows it, with the HTML that embeds the simulator in another page. */
export async function share(hash: string): Promise<void> {
  const address = async (page: string) => {
    const here = at(page) + hash;
    return (await shareableLinks(new URL(here)))[0] ?? here;
  };
  const [link, embedded] = await Promise.all([address("learn/"), address("embed/")]);
  const copied = await copy(link);
  const field = (label: string, value: string) =>
    h("label", {}, label, h("input", { type: "text", readonly: true, value }));
  const shown = dialog(
    { class: "share", "aria-labelledby": "share-title" },
    h("h2", { id: "share-title" }, copied ? "Copied" : "Copy this link"),
    ...(link.length <= qrCapacity ? [qrCode(link, "The link as a QR code")] : []),
    field("Link to this moment", link),
    field("Embed it in your own page", `<iframe src="${embedded}" width="900" height="560"></iframe>`),
    button("Done", () => shown.close(), { class: "primary" }),
  );
  shown.addEventListener("focusin", ({ target }) => {
    if (target instanceof HTMLInputElement) target.select();
  });
  showOnce(shown);
}
