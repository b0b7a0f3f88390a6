// Draws the page of a lab room's tab from its model.

import { button, drawOnce, h, say, set } from "../../ui/dom";
import { InviteDialog } from "../../room/elements/invite-dialog";
import { PageHeader } from "../../room/elements/page-header";
import { StoryRing } from "../../pictures/ring";
import { at } from "../../ui/site";
import { showInTabStrip } from "../../ui/tab-strip";
import type { RoomModel } from "./model";
import { RoomConsole } from "./console";
import { RoomGroups } from "./groups";
import { RoomOperations } from "./operations";
import { RoomSeat } from "./seat";
import type { RoomServer } from "./server";
import { variablesTable } from "../results/variables";

customElements.define("tabraft-header", PageHeader);
customElements.define("story-ring", StoryRing);
customElements.define("lab-groups", RoomGroups);
customElements.define("lab-seat", RoomSeat);
customElements.define("lab-operations", RoomOperations);
customElements.define("tabraft-console", RoomConsole);
customElements.define("tabraft-invite", InviteDialog);

/** Makes the page. Returns the picture of the servers, which also shows messages. */
export function drawRoom(model: RoomModel, server: RoomServer): RoomGroups {
  const groups = document.createElement("lab-groups") as RoomGroups;
  const name = h("span", { class: "offscreen" }),
    title = h("span", { class: "package" });
  const invite = document.createElement("tabraft-invite") as InviteDialog;
  // If the browser allows it, each tab gets a process of its own, so that tabs do not slow one
  // another down.
  const openTab = () => void window.open(model.state?.link, "_blank", "noopener");
  const another = button("Open another tab", openTab, { class: "primary" });
  const crash = button("Crash", () => server.crash(), {
    class: "danger",
    title: "This server loses its memory and keeps what it has saved",
  });
  const cut = button("", () => model.cutLeaderOrMend(), { class: "cut" });
  const write = button("", () => void model.writeOnAndOn(), { title: "This tab's client appends 1, 2, 3, … to a key" });
  const lines = document.createElement("tabraft-console") as RoomConsole;
  const snapshot = button("Snapshot", () => void lines.show("Snapshot", server.ask("snapshot")), {
    title: "Hand the state of the service to Snapshot",
  });
  const operations = document.createElement("lab-operations") as RoomOperations;
  const seats: RoomSeat[] = [],
    servers = h("div", { class: "seats", role: "list", "aria-label": "Servers" });
  const notice = noticeOf(model, server),
    variables = variablesOf(model),
    printed = printedBy(server);
  document.body.append(
    h(
      "tabraft-header" as "div",
      { here: "lab", guide: "docs/labs/start/", apart: true },
      h(
        "header",
        {},
        h("h1", {}, name, title),
        h(
          "nav",
          { class: "actions" },
          another,
          crash,
          newRoom(model),
          h("a", { href: at("lab/"), target: "_blank" }, "Editor"),
          button("Invite", () => void invite.open(model.state?.link ?? location.href)),
        ),
      ),
    ),
    notice.element,
    h(
      "main",
      {},
      h(
        "section",
        { class: "cluster", "aria-label": "The cluster, as this tab sees it" },
        groups,
        h("div", { class: "actions" }, cut, write, snapshot),
        lines,
        printed.element,
      ),
      h("div", { class: "side" }, operations, servers, variables.element),
    ),
    invite,
  );
  lines.begin(model);
  groups.begin({
    picked: (seat) => {
      if (model.seats[seat]?.up) seats[seat]!.scrollIntoView({ block: "nearest" });
      else openTab();
    },
    command: (line) => void lines.show(line, model.carryOut(line)),
  });

  const draw = () => {
    notice.draw();
    const { state, own, hasDatabase } = model;
    if (!state || document.hidden) return;
    const raft = own?.raft;
    say(name, hasDatabase ? (model.sharding ? "Shards in tabs " : "Your database in tabs ") : "Your Raft in tabs ");
    say(title, state.room);
    showInTabStrip({
      name: state.me < 0 ? "no server" : `S${state.me}`,
      role: raft ? (raft.leader ? "leader" : "follower") : "stopped",
      term: raft?.term ?? 0,
      room: { name: state.room },
    });
    another.hidden = model.seats.every((seat) => seat.up);
    crash.hidden = !server.runs;
    say(cut, model.isCut ? "Mend all links" : "Cut the leader off");
    cut.disabled = !model.isCut && model.leader < 0;
    say(write, model.writing ? "Stop writing" : "Write on and on");
    write.hidden = !raft?.database;
    snapshot.hidden = !raft?.snapshots;
    while (seats.length < model.seats.length) {
      const seat = document.createElement("lab-seat") as RoomSeat;
      seats.push(seat);
      servers.append(seat);
    }
    seats.forEach((seat, n) => seat.draw(state, n, (other) => model.toggle(n, other)));
    operations.hidden = !hasDatabase;
    operations.draw(model.operations);
    variables.draw();
    printed.draw();
    groups.draw(state, model.sharding);
  };
  model.changed.on(draw);
  document.addEventListener("visibilitychange", draw);
  draw();
  return groups;
}

/** A part of the page that draws itself. */
interface Part {
  element: HTMLElement;
  draw(): void;
}

function noticeOf(model: RoomModel, server: RoomServer): Part {
  const line = h("p", { class: "notice-line", role: "status" });
  const detail = h("pre", { tabindex: 0, role: "region", "aria-label": "Details", hidden: true });
  const again = button("Start again", () => void server.start(), { class: "primary", hidden: true });
  const element = h(
    "section",
    { class: "trouble", "aria-label": "State" },
    h("div", { class: "actions" }, line, again),
    detail,
  );
  return {
    element,
    draw: () => {
      const { text, details, failed, waits } = model.notice;
      say(line, text);
      say(detail, details);
      detail.hidden = details === "";
      again.hidden = !server.canRun || server.runs;
      set(element, "data-state", failed ? "failed" : waits ? "waits" : "good");
    },
  };
}

/** A new room has the program of this one. The plain service with shards is there for a room without any. */
function newRoom(model: RoomModel): HTMLSelectElement {
  const select = h(
    "select",
    { "aria-label": "New room" },
    h("option", { value: "" }, "New room"),
    ...[3, 5, 7].map((n) => h("option", { value: `n=${n}` }, `of ${n} servers`)),
    h("option", { value: "n=6" }, "with shards"),
  );
  select.addEventListener("change", () => {
    const plain = select.value === "n=6" && !model.sharding;
    window.open(at(`lab/room/#new&${select.value}${plain ? "&shards" : ""}`), "_blank", "noopener");
    select.value = "";
  });
  return select;
}

/** The student's variables in all servers: those of the Raft, and those of the service on it. */
function variablesOf(model: RoomModel): Part {
  const element = h("div", {
    class: "variables",
    tabindex: 0,
    role: "region",
    "aria-label": "Your variables in each server",
  });
  return {
    element,
    draw: () => {
      const rafts = model.seats.flatMap(({ digest }, n) =>
        digest?.raft ? [{ server: `S${n}`, raft: digest.raft }] : [],
      );
      const services = rafts
        .filter(({ raft }) => raft.database)
        .map(({ server, raft }) => ({ server, values: raft.database!.variables ?? {} }));
      const all = rafts.map(({ server, raft }) => ({ server, values: raft.variables ?? {} }));
      drawOnce(element, [services, all], () => [
        ...(services.length > 0 ? [variablesTable("The variables of your service", services)] : []),
        variablesTable(services.length > 0 ? "The variables of your Raft" : "Your variables", all),
      ]);
    },
  };
}

function printedBy(server: RoomServer): Part {
  const text = h("pre", { tabindex: 0, role: "region", "aria-label": "Printed by your program" });
  const element = h("details", { hidden: true }, h("summary", {}, "Printed by your program in this tab"), text);
  return {
    element,
    draw: () => {
      const { printed } = server;
      element.hidden = printed.text === "";
      if (element.open)
        say(text, (printed.dropped > 0 ? `(${printed.dropped} lines before these are left out)\n` : "") + printed.text);
    },
  };
}
