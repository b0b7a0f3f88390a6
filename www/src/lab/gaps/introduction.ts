// The introductions to the database and to shards: one picture, and three sentences that define the terms of the gaps.

import { button, dialog, h, showOnce, svg } from "../../ui/dom";
import { at } from "../../ui/site";
import { sharded } from "../../coursework/services";

type Attributes = Record<string, string | number>;

const label = (x: number, y: number, text: string, attributes: Attributes = {}) =>
  svg("text", { x, y, ...attributes }, text);

/** A rounded rectangle with centered text. */
function box(x: number, y: number, width: number, height: number, text: string, attributes: Attributes = {}) {
  return svg("g", attributes, svg("rect", { x, y, width, height, rx: 7 }), label(x + width / 2, y + height / 2, text));
}

const card = (x: number, y: number, width: number, height: number) =>
  svg("rect", { class: "card", x, y, width, height, rx: 7 });

function arrow(x1: number, y1: number, x2: number, y2: number): SVGElement {
  const turn = `translate(${x2} ${y2}) rotate(${(Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI})`;
  const head = svg("path", { d: "M-7 -5L0 0L-7 5", transform: turn });
  return svg("g", { class: "arrow" }, svg("line", { x1, y1, x2, y2 }), head);
}

function databasePicture(): SVGElement[] {
  const server = (name: string, y: number) => [
    card(1, y, 398, 46),
    label(10, y + 23, name, { class: "name left" }),
    box(102, y + 8, 70, 30, "put x 1", { class: "code", "data-tint": 1 }),
    box(176, y + 8, 100, 30, "append x 2", { class: "code", "data-tint": 2 }),
    arrow(283, y + 23, 313, y + 23),
    box(320, y + 8, 72, 30, 'x="12"', { class: "code" }),
  ];
  return [
    box(1, 1, 84, 34, "Client", { class: "name" }),
    svg("path", { class: "arrow", d: "M85 18H226" }),
    label(234, 20, "operation", { class: "note left" }),
    label(102, 62, "Raft log", { class: "note left" }),
    label(294, 62, "apply", { class: "note" }),
    label(356, 62, "store", { class: "note" }),
    ...server("S0 leader", 76),
    ...server("S1", 152),
    ...server("S2", 204),
    arrow(226, 116, 226, 158),
    label(234, 137, "replicate", { class: "note left" }),
    arrow(226, 18, 226, 82),
  ];
}

function shardsPicture(): SVGElement[] {
  const group = (number: number, x: number, shards: number[]) => [
    card(x, 104, 160, 146),
    label(x + 10, 122, `Group ${number}`, { class: "name left" }),
    ...[0, 1, 2].map((i) => svg("circle", { cx: x + 104 + 20 * i, cy: 122, r: 7, "data-tint": number })),
    ...shards.map((shard, i) =>
      box(x + 8 + 37 * (i % 4), 142 + 37 * Math.floor(i / 4), 33, 33, String(shard), { "data-tint": number }),
    ),
  ];
  return [
    box(1, 22, 104, 36, "Controller", { class: "name" }),
    arrow(105, 40, 194, 40),
    label(150, 26, "3. publish", { class: "note" }),
    card(196, 1, 203, 78),
    label(206, 19, "Configuration 2", { class: "name left" }),
    label(206, 42, "shards 0–5: group 1", { class: "left" }),
    label(206, 63, "shards 6–11: group 2", { class: "left" }),
    arrow(53, 58, 53, 102),
    ...group(1, 1, [0, 1, 2, 3, 4, 5]),
    box(120, 179, 33, 33, "6", { class: "frozen", "data-tint": 1 }),
    label(81, 232, "1. freeze, 4. delete", { class: "note" }),
    ...group(2, 239, [6, 7, 8, 9, 10, 11]),
    svg("path", { class: "arrow", d: "M153 196H200V158" }),
    arrow(200, 158, 245, 158),
    label(200, 142, "2. install", { class: "note" }),
  ];
}

/** In the sentences of an introduction, words between asterisks are shown in bold. */
const database = {
  title: "A database on your Raft",
  picture: databasePicture,
  description: "A client sends an operation to the leader. Three servers apply the same log to their own stores.",
  sentences: [
    "A *client* sends each *operation* (Get, Put or Append) to the leader, and *retries* at another server if it " +
      "gets no answer.",
    "The leader adds the operation to the Raft log, and once it is committed, every server *applies* it to its own " +
      "key/value *store*.",
    "Your job is to make this *linearizable*: every read sees the latest write, and every write takes effect once, " +
      "even if a retry puts a *duplicate* in the log.",
  ],
};

const shards = {
  title: "Shards: many Rafts, one database",
  picture: shardsPicture,
  description: "A controller moves shard 6 from group 1 to group 2: freeze, install, publish, delete.",
  sentences: [
    "The keys are split into 12 *shards*, and each shard is served by one *group* of servers that runs its own Raft.",
    "A numbered *configuration* tells clients which group serves each shard, and a *controller* changes it when a " +
      "group joins or leaves.",
    "To move a shard, the controller *freezes* it so that the old group stops serving it, *installs* a copy in the " +
      "new group, *publishes* the new configuration, and *deletes* the frozen copy.",
  ],
};

/** Returns the introduction to the service in a folder. */
export function introduction(folder: string): HTMLElement {
  const { title, picture, description, sentences } = folder === sharded ? shards : database;
  const withTerms = (text: string) => text.split("*").map((part, i) => (i % 2 ? h("b", {}, part) : part));
  return h(
    "div",
    { class: "introduction" },
    h("h2", {}, title),
    svg("svg", { viewBox: "0 0 400 252", role: "img", "aria-label": description }, ...picture()),
    h("div", {}, ...sentences.map((text) => h("p", {}, ...withTerms(text)))),
  );
}

/** Shows the introduction in a dialog. */
export function showIntroduction(folder: string): void {
  const demo = h("a", { href: at("lab/room/#new&n=6&shards"), target: "_blank", rel: "noopener" }, "Try the live demo");
  const start = button("Go to the code", () => shown.close(), { class: "primary", autofocus: true });
  const actions = h("div", { class: "actions" }, start, ...(folder === sharded ? [demo] : []));
  const shown = dialog({ class: "part-dialog", "aria-label": "Introduction" }, introduction(folder), actions);
  showOnce(shown);
}
