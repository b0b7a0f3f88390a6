// The entry point of a lab room's tab. It runs the student's Raft, or a service on it, as one or more servers.
//
// Every tab has one server of its own. A host tab also runs all other servers as extras, each until a new tab takes it
// over. Each server has its own instance of the room's program (wasm/cmd/labroom), in a Worker.
//
// Read api.ts (the messages), quorum.ts, model.ts, events.ts, tour.ts and advice.ts (the logic), then page.ts (the
// elements).

import { hasWebRTC } from "../../platform/webrtc";
import { loadProgram, loadScript } from "../../platform/program";
import { type ServerFiles, Server } from "../../client/server";
import { rememberedInTab, rememberInTab } from "../../platform/web-storage";
import { deflate } from "../../ui/bytes";
import { linkFields } from "../../ui/link";
import { leaveFrames, signalAddress } from "../../ui/site";
import { applyTheme } from "../../ui/theme";
import { joinPrograms } from "../compile/whole-program";
import type { FromProgram, ToProgram } from "./api";
import type { RoomState } from "./state-json";
import { personal } from "../../membership/person";
import { awaitProgram, programFor, storedPrograms, storeProgram } from "./handover";
import { RoomModel } from "./model";
import { drawRoom } from "./page";
import { RoomServer, SharedProgram } from "./server";
import { metaUrl } from "../../platform/meta";

leaveFrames();
applyTheme();

const assetUrl = (name: string) => metaUrl(`lab-${name}`);
const scripts = Promise.all(["seeded", "exec", "suite"].map(async (name) => (await fetch(assetUrl(name))).text()));

// The fields of the address: "new" creates a room, "wait" expects a program from the editor, "shards" runs the
// reference sharded service, "all" makes this tab the host, and "server=2" asks for S2. For "after" and "like", see
// Wanted in handover.ts.
const fields = linkFields(location.hash);
const isNew = location.hash === "" || location.hash.startsWith("#new"),
  awaitsEditor = fields.has("wait"),
  demo = fields.has("shards");
/** The sessionStorage key for the room that this tab hosts, so that hosting survives a reload. */
const hostKey = personal("tabraft/lab/host");
/** The room's address after the #. */
const roomId = () => location.hash.slice(1);
const hosts = demo || fields.has("all") || rememberedInTab()[hostKey] === roomId();

let parts: ServerFiles;
let connection: Server<FromProgram> | undefined;
/** The program that the room runs now. */
let current: [number: number, packed: Uint8Array<ArrayBuffer>] | undefined;
const shared = new SharedProgram(scripts);
const send = (message: ToProgram, transfer?: Transferable[]): void => connection?.post(message, transfer);
const server: RoomServer = new RoomServer(shared, send, () => ({ me: model.state!.me, seats: model.seats.length }));
const extras = new Map<number, RoomServer>();
const model: RoomModel = new RoomModel({
  server,
  extras,
  send,
  openTab,
  ...(hosts && { startExtra }),
  withoutProgram: textWithoutProgram(),
  signaling: signalAddress() !== "",
  webRTC: hasWebRTC(),
});
/** The demo's two groups are drawn from the start, so that the picture does not change once its servers run. */
const demoGroups = [0, 3].map((first) => [first, first + 1, first + 2]);
const groups = drawRoom(model, server, demo ? demoGroups : undefined);

function openTab(seat: number): void {
  // noopener gives the new tab its own process, so that tabs do not slow each other down.
  window.open(`${model.state!.link}&server=${seat}`, "_blank", "noopener");
}

function textWithoutProgram(): string {
  if (awaitsEditor) return "Waiting for your program. If it does not arrive, check the editor for compile errors.";
  if (demo) return "Loading the sharded database…";
  return isNew ? "This room has no program yet. Press “Run it in tabs” in the lab." : "Waiting for the room's program…";
}

/**
 * Starts an instance of the room's program (wasm/cmd/labroom). `seat` is the seat that it should take, or -1 for any.
 */
function connect(seat: number, extra: boolean, handle: (message: FromProgram) => void): Server<FromProgram> {
  const page = {
    signal: signalAddress(),
    base: location.origin + location.pathname,
    fragment: location.hash.replace(/&server=\d+/, ""),
    memory: rememberedInTab(),
    seat,
    extra,
  };
  const worker = new Server<FromProgram>(parts, page, handle, (details) =>
    model.update({ text: "This tab has lost its connection to the room. Reload it.", details, tone: "failed" }),
  );
  window.addEventListener("pagehide", () => worker.stop());
  // A frozen Worker would keep its seat's storage locked, so that no other tab could take the seat.
  document.addEventListener("freeze", () => worker.stop());
  return worker;
}

/** Handles the messages that are treated the same for this tab's own server and for an extra. */
function handleFor(local: RoomServer, message: FromProgram): void {
  switch (message[0]) {
    case "run":
      return void local.run(message[1], message[2]);
    case "refused":
    case "broken":
      return local.stop(message[1]);
    case "answer":
      return local.answered(message[1], message[2], message[3]);
    case "seen": {
      // Both the sender and the receiver report each message. If both run in this tab, only the sender's report is
      // used.
      const [, ...frame] = message,
        [from] = frame;
      if (from === local.seats().me || !model.local(from)) groups.send(...frame);
    }
  }
}

/** Runs another server in this tab, until a tab takes it over. */
function startExtra(seat: number): void {
  if (model.local(seat) || !current) return;
  const worker = connect(seat, true, (message) => {
    // An extra reports its state only if it could not get its seat.
    if (message[0] !== "state" && message[0] !== "again") return handleFor(extra, message);
    extra.stop("");
    worker.stop();
    extras.delete(seat);
  });
  const extra = new RoomServer(shared, worker.post.bind(worker), () => ({ me: seat, seats: model.seats.length }));
  extras.set(seat, extra);
  extra.send(["offer", ...current]);
}

/** Handles a message for this tab's own server. */
function handle(message: FromProgram): void {
  handleFor(server, message);
  switch (message[0]) {
    case "state": {
      const first = model.state === undefined,
        state = JSON.parse(message[1]) as RoomState;
      model.update(state);
      if (first) void enter(state);
      break;
    }
    case "run": {
      const [, number, packed] = message,
        first = current === undefined;
      current = [number, packed];
      for (const extra of extras.values()) extra.send(["offer", number, packed]);
      if (first && hosts) model.seats.forEach(({ up }, seat) => up || startExtra(seat));
      // The program is stored in case this tab is reloaded when no other tab can supply the program.
      void storedPrograms().then((stored) => {
        const known = stored.find((other) => other.number === number);
        model.unsolvedGap = known?.unsolvedGap;
        if (!known) return storeProgram({ number, bytes: packed, room: roomId(), own: false, demo });
      });
      break;
    }
    case "remember":
      rememberInTab(message[1], message[2]);
      break;
    case "again":
      location.reload();
  }
}

/** Offers this browser's stored program to the room. It is called once the tab has joined. */
async function enter({ link, ended }: RoomState): Promise<void> {
  if (link) history.replaceState(null, "", link);
  if (ended) return;
  if (hosts) rememberInTab(hostKey, roomId());
  if (demo) {
    loadDemo()
      .then((program) => send(["offer", Date.now(), program]))
      .catch((error: unknown) => server.stop(`the service could not be loaded (${String(error)}). Reload the tab`));
  }
  const numberOf = (field: string) => Number(fields.get(field)) || 0;
  const offer = async () => {
    const after = awaitsEditor ? numberOf("after") : undefined,
      like = isNew && !demo ? numberOf("like") : undefined,
      program = programFor({ room: roomId(), after, like }, await storedPrograms());
    if (!program) return;
    if (program.room !== roomId()) await storeProgram({ ...program, room: roomId() });
    send(["offer", program.number, program.bytes]);
  };
  awaitProgram(
    () => (awaitsEditor && !server.canRun ? [roomId(), ""] : [roomId()]),
    () => void offer(),
  );
  await offer();
}

/** Returns the packed program of the reference sharded service. */
async function loadDemo(): Promise<Uint8Array<ArrayBuffer>> {
  const load = async (name: string) => (await fetch(assetUrl(name))).arrayBuffer();
  const [base, added] = await Promise.all(["base", "shards"].map(load));
  return deflate(joinPrograms(base!, added!).buffer);
}

window.room = {
  state: () => model.state,
  start: (command) =>
    server.ask("start", command).catch((error: Error) => {
      if (error.message.includes("Start returned false")) return ""; // scripts get the same result for any refusal
      throw error;
    }),
  snapshot: async () => server.ask("snapshot"),
  stop: () => server.crash(),
  restart: () => void server.start(),
  cut: (a, b, on) => send(["cut", a, b, on]),
  ask: async (line) => {
    const { kind, value } = await model.ask(line, server);
    return kind === "get" ? value : "";
  },
};

async function boot(): Promise<void> {
  parts = {
    script: await loadScript(assetUrl("exec"), assetUrl("worker")),
    program: await loadProgram(assetUrl("room")),
  };
  connection = connect(Number(/&server=(\d)\b/.exec(location.hash)?.[1] ?? -1), false, handle);
  window.addEventListener("pageshow", ({ persisted }) => {
    if (persisted) location.reload();
  });
  document.addEventListener("resume", () => location.reload());
  window.addEventListener("hashchange", () => location.reload());
  window.addEventListener("online", () => send(["retry"]));
}
void boot().catch((error: unknown) =>
  model.update({ text: "The page could not be loaded. Reload the tab.", details: String(error), tone: "failed" }),
);
