// A tab of a lab room. It runs the student's Raft, or the database on it, as one server. This file connects
// the room's program (wasm/cmd/labroom) with the server in this tab, with the editor, and with the model of the
// page.

import { deflate } from "../../ui/bytes";
import { hasWebRTC } from "../../client/peer-connection-host";
import { linkFields } from "../../ui/link";
import { loadProgram, loadScript } from "../../client/program";
import { rememberedInTab, rememberInTab } from "../../client/web-storage";
import { Server } from "../../client/server";
import { leaveFrames, signalAddress } from "../../ui/site";
import { applyTheme } from "../../ui/theme";
import { awaitProgram, keepProgram, keptPrograms, type Packed } from "./handover";
import type { FromProgram, RoomState, ToProgram } from "./api";
import { RoomModel } from "./model";
import { drawRoom } from "./page";
import { RoomServer } from "./server";
import { joinPrograms } from "../compile/whole-program";

leaveFrames();
applyTheme();

const meta = (name: string) =>
  new URL(document.querySelector<HTMLMetaElement>(`meta[name="lab-${name}"]`)!.content, location.href).href;
const scripts = Promise.all(["seeded", "exec", "suite"].map(async (name) => (await fetch(meta(name))).text()));

/** fresh: this tab makes a new room. awaited: the editor is about to send it a program. plain: it is for the plain
 * service with shards. */
const fresh = location.hash === "" || location.hash.startsWith("#new"),
  asked = linkFields(location.hash);
const awaited = asked.has("wait"),
  plain = asked.has("shards");
const coming = awaited
  ? "Your program is coming from the editor. If it does not, look there: Go may not accept it."
  : plain
    ? "The service with shards is coming…"
    : "";

/** The room's program. */
let program: Server<FromProgram> | undefined;
const tell = (asked: ToProgram, hand?: Transferable[]): void => program?.post(asked, hand);
const server: RoomServer = new RoomServer(scripts, tell, () => ({ me: model.state!.me, seats: model.seats.length }));
const model: RoomModel = new RoomModel({
  server,
  tell,
  coming,
  signaling: signalAddress() !== "",
  webRTC: hasWebRTC(),
});
const groups = drawRoom(model, server);

/** Is called when the room is open. Gives it the program that this browser has for it. */
async function enter({ link, ended }: RoomState): Promise<void> {
  if (link) history.replaceState(null, "", link);
  if (ended) return;
  if (plain) {
    plainService()
      .then((program) => tell(["offer", Date.now(), program]))
      .catch((error: unknown) =>
        server.stop(`the service could not be loaded: ${String(error)}. Reload the tab to try again`),
      );
  }
  const take = async (program: Packed) => {
    if (program.room !== room()) await keepProgram({ ...program, room: room(), own: true });
    tell(["offer", program.number, program.bytes]);
  };
  awaitProgram(
    () => (awaited && !server.canRun ? [room(), ""] : [room()]),
    (program) => void take(program),
  );
  const last = (await keptPrograms()).find(
    (kept) => kept.room === room() || (awaited ? kept.room === "" : fresh && !plain),
  );
  if (last) await take(last);
}

/** Returns the program of the plain service with shards. */
async function plainService(): Promise<Uint8Array<ArrayBuffer>> {
  const load = async (name: string) => (await fetch(meta(name))).arrayBuffer();
  const [base, added] = await Promise.all(["base", "shards"].map(load));
  return deflate(joinPrograms(base!, added!).buffer);
}

/** The end of the room's address. */
const room = () => location.hash.slice(1);

/** Handles a message of the room's program. */
function hear(message: FromProgram): void {
  switch (message[0]) {
    case "state": {
      const first = model.state === undefined,
        state = JSON.parse(message[1]) as RoomState;
      model.learn(state);
      if (first) void enter(state);
      break;
    }
    case "run": {
      const [, number, packed] = message;
      void server.run(number, packed);
      // Stored for a reload without other tabs that have the program.
      void keptPrograms().then((kept) => {
        if (!kept.some((other) => other.number === number))
          return keepProgram({ number, bytes: packed, room: room(), own: false });
      });
      break;
    }
    case "refused":
    case "broken":
      server.stop(message[1]);
      break;
    case "answer":
      server.answered(message[1], message[2], message[3]);
      break;
    case "seen": {
      const [, ...frame] = message;
      groups.send(...frame);
      break;
    }
    case "remember":
      rememberInTab(message[1], message[2]);
      break;
    case "again":
      location.reload();
  }
}

window.room = {
  state: () => model.state,
  start: async (command) => server.ask("start", command),
  snapshot: async () => server.ask("snapshot"),
  stop: () => server.crash(),
  restart: () => void server.start(),
  cut: (a, b, on) => tell(["cut", a, b, on]),
  ask: async (line) => {
    const { kind, value } = await model.ask(line);
    return kind === "get" ? value : "";
  },
};

async function boot(): Promise<void> {
  const parts = { script: await loadScript(meta("exec"), meta("worker")), program: await loadProgram(meta("room")) };
  const page = {
    signal: signalAddress(),
    base: location.origin + location.pathname,
    fragment: location.hash,
    memory: rememberedInTab(),
  };
  program = new Server<FromProgram>(parts, page, hear, (details) =>
    model.learn({ text: "The program that connects this tab has ended. Reload the tab.", details, failed: true }),
  );
  window.addEventListener("pagehide", () => program!.stop());
  window.addEventListener("pageshow", ({ persisted }) => {
    if (persisted) location.reload();
  });
  window.addEventListener("hashchange", () => location.reload());
  window.addEventListener("online", () => tell(["retry"]));
}
void boot().catch((error: unknown) =>
  model.learn({
    text: "The page's program could not be loaded. Reload the tab to try again.",
    details: String(error),
    failed: true,
  }),
);
