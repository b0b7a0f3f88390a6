// Builds the page of a lab room's tab, and redraws it when the model changes.

import { ClusterRing } from "../../pictures/ring";
import { InviteDialog } from "../../ui/invite-dialog";
import { PageHeader } from "../../ui/page-header";
import { button, drawOnce, h, popover, say, set } from "../../ui/dom";
import { at } from "../../ui/site";
import { showInTabStrip } from "../../ui/tab-strip";
import { variablesTable } from "../results/variables";
import { advise } from "./advice";
import { commandsOf } from "./commands";
import { RoomConsole } from "./console";
import { type Layout, RoomGroups } from "./groups";
import { roleOf, withRoleName } from "./labels";
import type { RoomModel } from "./model";
import { RoomOperations } from "./operations";
import { RoomSeat } from "./seat";
import type { RoomServer } from "./server";

customElements.define("tabraft-header", PageHeader);
customElements.define("cluster-ring", ClusterRing);
customElements.define("lab-groups", RoomGroups);
customElements.define("lab-seat", RoomSeat);
customElements.define("lab-operations", RoomOperations);
customElements.define("tabraft-console", RoomConsole);
customElements.define("tabraft-invite", InviteDialog);

/** Builds the page. Returns the picture of the servers, so that the caller can add messages to it. */
export function drawRoom(model: RoomModel, server: RoomServer, expected?: Layout): RoomGroups {
  const groups = document.createElement("lab-groups") as RoomGroups,
    inviteDialog = document.createElement("tabraft-invite") as InviteDialog,
    commands = document.createElement("tabraft-console") as RoomConsole,
    operations = document.createElement("lab-operations") as RoomOperations;
  const title = h("h1");
  const invite = button("Invite", () => void inviteDialog.open(model.state?.link ?? location.href));
  const write = button("", () => void model.toggleWriting(), { title: "Writes 1, 2, 3, … and checks the result" });
  const snapshot = button("Snapshot", () => void commands.show("Snapshot", server.ask("snapshot")), {
    title: "Calls Snapshot on this tab's own server",
  });
  const seats: RoomSeat[] = [],
    servers = h("div", { class: "seats", role: "list", "aria-label": "Servers" });
  const banner = bannerOf(model),
    variables = variablesOf(model),
    printed = outputOf(server);
  const hint = h("p", {}, "Select a server to crash it or cut it off.");
  document.body.append(
    h(
      "tabraft-header" as "div",
      { here: "lab", guide: "docs/labs/start/", apart: true },
      h("header", { role: "none" }, title, h("nav", { class: "actions" }, invite, newRoomMenu(model))),
    ),
    banner.element,
    h(
      "main",
      {},
      h(
        "section",
        { class: "cluster", "aria-label": "The cluster" },
        groups,
        h("div", { class: "actions" }, hint, write, snapshot),
      ),
      h("div", { class: "side" }, commands, servers, operations, variables.element, printed.element),
    ),
    inviteDialog,
  );
  commands.begin(model);
  model.entered.on((line) => void commands.show(line, model.execute(line)));
  groups.begin({ select: (seat) => seats[seat]?.open(), enter: (line) => model.entered.emit(line) }, expected);

  const draw = () => {
    banner.draw();
    const { state, own, hasDatabase, sharding } = model;
    if (!state) return;
    const raft = own?.raft;
    showInTabStrip({
      name:
        state.me < 0
          ? "no server"
          : model.parts.extras.size > 0
            ? `S${state.me} +${model.parts.extras.size}`
            : `S${state.me}`,
      role: raft ? roleOf(raft) : "stopped",
      term: raft?.term ?? 0,
      room: { name: state.room },
    });
    if (document.hidden) return;
    say(title, sharding || expected ? "Shards" : hasDatabase ? "Your database" : raft ? "Your Raft" : "Lab room");
    invite.hidden = model.parts.startExtra !== undefined; // other browsers cannot connect to extra servers
    say(write, model.writing ? "Stop writing" : "Start writing");
    write.hidden = !hasDatabase || advise(model).action?.label === write.textContent;
    snapshot.hidden = !raft?.snapshots;
    while (seats.length < model.seats.length) {
      const seat = servers.appendChild(document.createElement("lab-seat") as RoomSeat);
      seat.begin(model, seats.length);
      seats.push(seat);
    }
    for (const seat of seats) seat.draw();
    operations.draw(model.operations);
    variables.draw();
    printed.draw();
    groups.draw(state, sharding, commandsOf(model, state));
  };
  model.changed.on(draw);
  document.addEventListener("visibilitychange", draw);
  draw();
  return groups;
}

interface Panel {
  element: HTMLElement;
  draw(): void;
}

function bannerOf(model: RoomModel): Panel {
  const instruction = h("strong"),
    news = h("span"),
    line = h("p", { class: "notice-line", role: "status" }, instruction, " ", news);
  const detail = h("pre", { tabindex: 0, role: "region", "aria-label": "Details", hidden: true });
  let run: (() => void) | undefined;
  const primary = button("", () => run?.(), { class: "primary", hidden: true });
  const element = h(
    "section",
    { class: "trouble", "aria-label": "State" },
    h("div", { class: "actions" }, line, primary),
    detail,
  );
  // The console gives up the space that a long banner takes, so that the servers below it stay where they are.
  new ResizeObserver(([entry]) =>
    document.body.style.setProperty("--banner-height", `${entry!.contentRect.height}px`),
  ).observe(element);
  return {
    element,
    draw: () => {
      const { step = "", text, details = "", tone = "good", action } = advise(model);
      say(instruction, step);
      say(news, text);
      say(detail, details);
      detail.hidden = details === "";
      run = action?.run;
      say(primary, action?.label ?? "");
      primary.hidden = !action;
      set(element, "data-state", tone);
    },
  };
}

/** Returns the menu that opens a new room. Except for the demo, programFor chooses what that runs. */
function newRoomMenu(model: RoomModel): HTMLElement {
  const link = (fields: string, text: string) => {
    const element = h("a", { target: "_blank", rel: "noopener" }, text),
      draw = () => set(element, "href", at(`lab/room/#new&${fields}&like=${model.program}`));
    model.changed.on(draw);
    draw();
    return element;
  };
  return popover(
    "New room",
    link("n=5&all", "5 servers in one tab"),
    ...[3, 5, 6, 7].map((n) => link(`n=${n}`, `${n} servers on several devices`)),
    link("n=6&shards", "The shards demo"),
  );
}

/** The student's variables in every server, for the service and for its Raft. */
function variablesOf(model: RoomModel): Panel {
  const tables = h("div", { class: "variables", tabindex: 0, role: "region", "aria-label": "Variables" });
  const element = h("details", {}, h("summary", {}, "Variables of each server"), tables);
  return {
    element,
    draw: () => {
      if (!element.open) return;
      const all = model.seats.flatMap(({ digest }, n) =>
        digest?.raft ? [{ server: `S${n}`, raft: digest.raft }] : [],
      );
      const rafts = all.map(({ server, raft }) => ({ server, values: withRoleName(raft) })),
        services = all.map(({ server, raft }) => ({ server, values: raft.database?.variables ?? {} }));
      drawOnce(tables, [rafts, services], () => [variablesTable("Raft", rafts), variablesTable("Service", services)]);
    },
  };
}

function outputOf(server: RoomServer): Panel {
  const text = h("pre", { tabindex: 0, role: "region", "aria-label": "Output" }),
    title = h("summary");
  const element = h("details", { hidden: true }, title, text);
  return {
    element,
    draw: () => {
      const { text: output, dropped } = server.printed;
      element.hidden = output === "";
      say(title, `Output of S${server.seats().me}`);
      if (element.open) say(text, (dropped > 0 ? `(earlier lines omitted: ${dropped})\n` : "") + output);
    },
  };
}
