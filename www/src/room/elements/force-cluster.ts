// <tabraft-anew> forces a new cluster in the room, after a confirmation dialog that explains the consequences. It also
// shows a notice when this browser has archived a server's data.

import type { Kept, State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { live } from "../live";
import { remember, remembered } from "../../platform/web-storage";
import { dismissNotice, isNoticeDismissed } from "../archive-notices";
import { versionsOf, type Version } from "../archive-versions";
import { formatList, nameOf } from "../../ui/labels";
import { downloadVersion } from "./conflict-dialog";

/** The localStorage key for the id of the server that was archived when this browser last restored another one. */
const displacedKey = "tabraft.displaced";

/** Reasons for archiving that need no notice, because the cluster still has all of the server's data. */
const reasonsWithoutNotice = new Set(["removed", "copied", "restored", "replaced"]);

/**
 * While the cluster has one of these problems, an archived server may hold the best remaining data, so the notice is
 * always shown.
 */
const problemsNeedingArchive = new Set(["no-quorum", "alone"]);

const reasons: Readonly<Record<string, string>> = {
  discarded: "Another version of this room was chosen",
  snapshot: "An unknown server may have replaced the data stored here",
  founded: "An archive was restored from this browser",
};

export class ForceCluster extends HTMLElement {
  #title = h("h2", { id: "anew-title" });
  #points = h("ul");
  #archives = h("select", { "aria-label": "Archive to restore" });
  #keys = h("ul", { class: "keys", "aria-label": "Its keys", translate: "no" });
  #versions: Version[] = [];
  #error = h("p", { class: "trouble", role: "alert" });
  #confirm = button("", () => void this.#force(), { class: "danger" });
  #dialog = h(
    "dialog",
    { "aria-labelledby": "anew-title" },
    h("header", {}, this.#title),
    this.#points,
    this.#archives,
    this.#keys,
    this.#error,
    h(
      "div",
      { class: "actions" },
      button("Cancel", () => this.#dialog.close(), { autofocus: true }),
      this.#confirm,
    ),
  );
  #noticeTitle = h("h3", { id: "kept-title" });
  #noticeText = h("p");
  #downloadError = h("p", { class: "trouble" });
  #dismissButton = button("Dismiss", () => this.#dismiss());
  #note = h(
    "div",
    { class: "note", role: "region", "aria-labelledby": "kept-title" },
    h("div", { role: "status" }, this.#noticeTitle, this.#noticeText, this.#downloadError),
    h(
      "div",
      { class: "actions" },
      button("Download", () => void this.#download()),
      button("Restore…", () => void this.askRestore()),
      this.#dismissButton,
    ),
  );
  /** The id of the server that the notice is about. */
  #archiveId = "";
  /** The archived server to bootstrap from. If undefined, the connected server with the longest log is used. */
  #from: string | undefined;

  connectedCallback(): void {
    this.#note.hidden = true;
    this.append(this.#note, this.#dialog);
    this.#archives.addEventListener("change", () => this.#select(this.#archives.selectedIndex));
    live.watch((state) => this.#draw(state));
  }

  #draw(state: State): void {
    const isAskingToContinue = this.#dialog.open && this.#from === undefined;
    if (isAskingToContinue && state.waiting === null) this.#dialog.close(); // the room works again
    // A forced cluster inherits its server's whole log, so nothing is set aside unless an archive was restored.
    const kept = state.kept.filter(({ id, why }) => why !== "founded" || id === remembered(displacedKey));
    const isNeeded = problemsNeedingArchive.has(state.problem),
      newest = isNeeded ? kept[0] : kept.find(({ why }) => !reasonsWithoutNotice.has(why));
    set(this.#note, "hidden", newest === undefined || (!isNeeded && isNoticeDismissed(newest.id)));
    set(this.#dismissButton, "hidden", isNeeded);
    if (!newest || this.#note.hidden) return;
    this.#archiveId = newest.id;
    // Beside a problem, the reason for an old archive would be mistaken for the problem's cause.
    const reason = isNeeded ? undefined : reasons[newest.why];
    say(this.#noticeTitle, `${reason ?? "This browser has an archive of this room"}. `);
    say(
      this.#noticeText,
      `This browser's previous data is kept until ` +
        `${new Date(newest.until).toLocaleDateString("en", { day: "numeric", month: "long" })}, and can be restored.`,
    );
  }

  async #download(): Promise<void> {
    const id = this.#archiveId;
    try {
      downloadVersion(id, await live.api!.read(id));
      say(this.#downloadError, "");
    } catch (error) {
      say(this.#downloadError, (error as Error).message);
    }
  }

  #dismiss(): void {
    dismissNotice(this.#archiveId);
    live.redraw();
  }

  /** Asks whether to continue with only the connected servers. */
  ask(): void {
    const state = live.state!;
    const gone = formatList(state.gone.map((id) => nameOf(state, id)));
    this.#show(undefined, `Continue without ${gone}?`, "Force a new cluster", [
      "If you can, open their tabs again instead or, if the room got a new link, open that link.",
      "The connected servers form a new cluster, with new names and the longest of their logs. It lacks the " +
        "writes that only the others have stored.",
      "If the others come back, the side that loses nothing joins the other. If each side has writes of its own, " +
        "both versions are kept, and you choose one.",
    ]);
  }

  /** Asks whether to restore an archived server, and which one. */
  async askRestore(): Promise<void> {
    const read = async (kept: Kept) => ({
      kept,
      entries: await live.api!.read(kept.id).catch((error: Error) => error.message),
    });
    this.#versions = versionsOf(await Promise.all(live.state!.kept.map(read)));
    this.#archives.replaceChildren(...this.#versions.map(({ title }) => h("option", {}, title)));
    this.#select(0);
    this.#show(this.#from, "Restore archived data?", "Restore", [
      "A new cluster is started from this browser's archive, for everyone in the room.",
      "Later writes are not merged, but archived in each browser for a week.",
    ]);
  }

  #select(index: number): void {
    const { id, lines } = this.#versions[index]!;
    this.#from = id;
    this.#keys.replaceChildren(...lines.map((line) => h("li", {}, line)));
  }

  #show(from: string | undefined, title: string, act: string, points: string[]): void {
    this.#from = from;
    say(this.#title, title);
    this.#points.replaceChildren(...points.map((point) => h("li", {}, point)));
    this.#archives.hidden = this.#keys.hidden = from === undefined;
    say(this.#error, "");
    say(this.#confirm, act);
    this.#dialog.showModal();
  }

  async #force(): Promise<void> {
    this.#dialog.close(); // the page behind it shows the progress
    try {
      if (this.#from !== undefined) remember(displacedKey, live.state!.id);
      await live.api!.found(...(this.#from === undefined ? [] : [this.#from]));
    } catch (error) {
      this.#dialog.showModal();
      say(this.#error, (error as Partial<Error>).message ?? String(error));
    }
  }
}
