// Starts the tab's server: checks the browser's features, then loads and compiles tab.wasm.

import type { Settings, Tabraft } from "../client/api";
import type { Client } from "../client/client";
import { remember, rememberedAs } from "../platform/web-storage";
import { signalAddress } from "../ui/site";
import { loadProgram, loadScript, scriptOf } from "../platform/program";
import { start } from "../client/tabraft";
import { bytes } from "../ui/labels";
import { metaElements, metaUrl } from "../platform/meta";

/** The callbacks through which boot reports progress and failure to the page. */
export interface BootReport {
  /** Reports a loading step. `share` is the completed fraction from 0 to 1, or undefined if it is not known. */
  progress(text: string, share?: number): void;
  up(server: Client): void;
  /** The server cannot start, or has ended. `text` gives the reason and what the user can do. */
  failed(text: string, details: string): void;
}

/** The required browser features, each with its description for the error message. */
const requiredFeatures: readonly [has: () => boolean, missing: string][] = [
  [
    () => typeof WebAssembly === "object" && typeof WebAssembly.instantiate === "function",
    "WebAssembly, which runs the server (some browsers switch it off in a strict security mode)",
  ],
  [() => hasIndexedDB(), "IndexedDB, where the server keeps its log (some private windows have none)"],
  [() => typeof Worker === "function", "Workers, in which the server runs"],
  [() => typeof WebSocket === "function", "WebSockets, through which tabs find each other"],
];

// Reading indexedDB throws where storage is forbidden altogether.
function hasIndexedDB(): boolean {
  try {
    return Boolean(window.indexedDB);
  } catch {
    return false;
  }
}

/** Starts the server in this tab. It never calls report synchronously. */
export async function boot(report: BootReport): Promise<void> {
  const missing = requiredFeatures.filter(([has]) => !has()).map(([, what]) => what);
  if (missing.length > 0) {
    await null; // yield, because the caller has not set up the page's elements yet
    report.failed(
      `This browser lacks ${missing.join("; and ")}. Open the page in a current Chrome, Edge, Firefox or Safari ` +
        `window.`,
      "",
    );
    return;
  }
  const address = (name: string) => metaUrl(`tabraft-${name}`);
  const size = Number(metaElements("tabraft-wasm")[0]!.dataset["bytes"]); // the size after decompression
  const page = {
    signal: signalAddress(),
    storage: "tabraft",
    base: location.origin + location.pathname,
    fragment: location.hash,
    settings: storedSettings(),
    extrasAtStart: true,
    teaches: true,
  };
  const program = loadProgram(address("wasm"), (arrived) => {
    if (arrived === size) report.progress("Compiling the server program", 1);
    else
      report.progress(`Loading the server program, ${bytes(arrived)} of ${bytes(size)}`, Math.min(1, arrived / size));
  });
  const scripts = [address("exec"), address("worker")];
  // The Worker loads its scripts itself, while this page is busy with the program.
  const parts = { program, script: scriptOf(`importScripts(...${JSON.stringify(scripts)})`) };
  const server = start(parts, page);
  server.on("end", ({ message, details }) => report.failed(message, details));
  keepSettings(server);
  const first = server.on("state", () => {
    first();
    report.up(server);
    // Keep a copy of the scripts, so that a new Worker can start offline.
    loadScript(...scripts).then(
      (script) => {
        parts.script = script;
      },
      () => {},
    );
  });
  try {
    await program;
    report.progress("Starting the server");
  } catch (error) {
    report.failed(
      "The server program could not be loaded. Check the connection to the page's server and reload.",
      String(error),
    );
  }
}

// The settings are in localStorage and shared by all tabs, so they apply whichever tab leads.

const settingsKey = "tabraft/settings";

function storedSettings(): Partial<Settings> {
  const { removeAfterMs, handOver } = rememberedAs<Record<string, unknown>>(settingsKey, {});
  return {
    ...(Number.isSafeInteger(removeAfterMs) && { removeAfterMs: removeAfterMs as number }),
    // Unlike an application, this page exists to show an election, so by default a closing leader just stops.
    handOver: handOver === true,
  };
}

/** Stores the settings that are chosen in this tab, and follows those of the other tabs. */
function keepSettings(server: Tabraft): void {
  const choose = server.settings.bind(server);
  server.settings = async (...change) => {
    const settings = await choose(...change);
    if (change.length > 0) remember(settingsKey, JSON.stringify(settings));
    return settings;
  };
  window.addEventListener("storage", ({ key }) => {
    // The call fails if this tab has no server, which is harmless.
    if (key === settingsKey || key === null) choose(storedSettings()).catch(() => {});
  });
}
