// The site's front page. It starts this tab's server and displays its state. Each part of the page is a custom element
// in elements/.

import { boot } from "./boot";
import { announceCrash } from "./crashed-servers";
import { onShortcut } from "../ui/shortcuts";
import { keepFocus } from "./focus";
import { noteJoinedRoom, noteNewRoom, noteRoom } from "./left-room";
import { live } from "./live";
import { recentCommands } from "./recent-commands";
import { BootProgress } from "./elements/boot-progress";
import { CommandConsole } from "./elements/command-console";
import { ElectionNote } from "./elements/election-note";
import { FactsLine } from "./elements/facts-line";
import { ConflictDialog } from "./elements/conflict-dialog";
import { ForceCluster } from "./elements/force-cluster";
import { RoomInvite } from "./elements/room-invite";
import { KeysHelp } from "./elements/keys-help";
import { LessonGuide } from "./elements/lesson-guide";
import { LogTable } from "./elements/log-table";
import { MapTable } from "./elements/map-table";
import { PageHeader } from "../ui/page-header";
import { RoomTools } from "./elements/room-tools";
import { SafariNote } from "../ui/safari-note";
import { ServerDetails } from "./elements/server-details";
import { ServerRing } from "./elements/server-ring";
import { StatusBanner } from "./elements/status-banner";
import { TeachingPanel } from "./elements/teaching-panel";
import { TabSet } from "./elements/tab-set";
import { TourGuide } from "./elements/tour-guide";
import { WelcomePanel } from "./elements/welcome-panel";
import { ClusterRing } from "../pictures/ring";
import { storeForOffline } from "../ui/offline";
import { leaveFrames } from "../ui/site";
import { showInTabStrip } from "../ui/tab-strip";
import { applyTheme } from "../ui/theme";

/** The delay in milliseconds before the page is stored for offline use, so that joining the cluster has priority. */
const offlineDelay = 2000;

leaveFrames();
applyTheme();
noteNewRoom();

// Boot first, so that the program downloads and compiles while the page is set up.
void boot({
  progress: (text, share) => progress.show(text, share),
  up: (server) => {
    progress.done();
    document.body.classList.add("up");
    window.tabraft = server;
    live.start(server);
    server.on("state", showInTabStrip); // also while the tab is hidden
    showInTabStrip(server.state());
    server.on("state", announceCrash);
    server.on("state", (state) => recentCommands.observe(state));
    recentCommands.observe(server.state());
    window.dispatchEvent(new Event("tabraft"));
    setTimeout(() => void storeForOffline(), offlineDelay);
  },
  failed: (text, details) => {
    live.halt();
    progress.done();
    document.body.classList.add("ended");
    banner.fail(text, details);
  },
});

customElements.define("tabraft-room", RoomTools);
customElements.define("tabraft-header", PageHeader);
customElements.define("tabraft-banner", StatusBanner);
customElements.define("tabraft-teaching", TeachingPanel);
customElements.define("tabraft-lesson", LessonGuide);
customElements.define("tabraft-welcome", WelcomePanel);
customElements.define("safari-note", SafariNote);
customElements.define("tabraft-boot", BootProgress);
customElements.define("cluster-ring", ClusterRing);
customElements.define("tabraft-election", ElectionNote);
customElements.define("tabraft-ring", ServerRing);
customElements.define("tabraft-tour", TourGuide);
customElements.define("tabraft-details", ServerDetails);
customElements.define("tabraft-log", LogTable);
customElements.define("tabraft-console", CommandConsole);
customElements.define("tabraft-map", MapTable);
customElements.define("tab-set", TabSet);
customElements.define("tabraft-facts", FactsLine);
customElements.define("tabraft-keys", KeysHelp);
customElements.define("tabraft-invite", RoomInvite);
customElements.define("tabraft-anew", ForceCluster);
customElements.define("tabraft-conflict", ConflictDialog);

keepFocus();

// Put the invitation into the URL, so that a reload stays in the room.
let invitation = "";
live.watch(({ room }) => {
  const { link } = room;
  if (!link || link === invitation) return;
  if (!room.guest) noteRoom(room);
  invitation = link;
  history.replaceState(null, "", location.search + new URL(link).hash);
});

let noted = "";
live.watch((state) => {
  const now = `${state.role} ${state.room.link}`;
  if (now !== noted) noteJoinedRoom(state);
  noted = now;
});

// When a tab with a newer version of the page takes over the storage, this tab's server stops, and a reload brings the
// new version here too. If the server never ran, the browser is still serving the old page and a reload would loop, so
// the banner explains the situation instead.
let ran = false;
live.watch(({ role, storage }) => {
  if (role !== "stopped") ran = true;
  else if (ran && storage.cause === "newer") location.reload();
});

const element = <E extends Element>(name: string) => document.querySelector<E>(name)!;
const progress = element<BootProgress>("tabraft-boot");
const banner = element<StatusBanner>("tabraft-banner");

// An invitation pasted into this tab's address changes only the fragment.
window.addEventListener("hashchange", () => {
  if (invitation && new URL(invitation).hash === location.hash) return;
  if (live.state?.room.link && !live.state.room.guest) noteRoom(live.state.room); // another tab may be in another room
  location.reload();
});

const help = () => element<KeysHelp>("tabraft-keys").open();
element("tabraft-header").addEventListener("help", (event) => {
  event.preventDefault();
  help();
});
onShortcut((event) => {
  const typing = (event.target as Element).closest("input, textarea, dialog:modal");
  if (event.ctrlKey || event.metaKey || event.altKey || typing) return;
  if (event.key !== "?") return;
  event.preventDefault();
  help();
});
