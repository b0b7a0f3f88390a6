// The module for other people's pages: import { join } from "./tabraft.js", beside a site's files, or
// from the npm package tabraft. It does nothing until join() is called.

import type { Options, State, Tabraft } from "./api";
import { share } from "./join";
import { loadProgram, scriptOf } from "./program";
import { failure } from "./store";
import { start } from "./tabraft";

// www/cmd/pack fills these in: the address of the program relative to this module, the script of its
// Worker, and the address of signaling relative to this module, if there is one.
declare const PROGRAM: string, WORKER: string, SIGNAL: string;

/** Returns the address of the program. Bundlers look for this expression: they copy the file, and
 * write its new address here. The development server of Vite 7 moves only this module. */
function programHere(): string {
  try {
    return new URL(PROGRAM, import.meta.url).href.replace("/.vite/deps/", "/tabraft/build/npm/");
  } catch {
    throw new Error(
      "tabraft does not know where its file tab.wasm is, since this bundle is no module. Tell join(): join({ program: ADDRESS })",
    );
  }
}

export async function join(options: Options = {}): Promise<Tabraft> {
  if (typeof document === "undefined" || typeof Worker === "undefined") throw failure("failed", needsPage);
  const { room, key = "", signal = SIGNAL && new URL(SIGNAL, import.meta.url).href } = options;
  const { storage = "tabraft", program } = options;
  const fragment = room === undefined ? "" : `room=${room}&key=${key}`;
  return share({ fragment, storage }, async () => {
    const loading = loadProgram(program?.toString() ?? programHere());
    loading.catch(() => {}); // start may throw first
    const cluster = start(
      { program: loading, script: scriptOf(WORKER) },
      {
        signal: signal.startsWith("mqtt") ? signal : signal && new URL("signal", signal).href.replace(/^http/, "ws"),
        storage,
        settings: {},
        extrasAtStart: false,
        base: location.origin + location.pathname,
        fragment,
      },
    );
    const runs = running(cluster, loading);
    await Promise.race([loading, runs]); // the error of loading tells why there is no program
    return runs;
  });
}

const needsPage =
  "join() needs a browser page, since only pages can make WebRTC connections. " +
  "It does not work in Node, in a Worker or during server-side rendering. " +
  'For tests in Node, import { createRoom } from "tabraft/testing". For a server without a page, run `tabraft peer`.';

/** How long the program may take to come, and then the server to start, in milliseconds. */
const longestLoad = 300_000;
const longestStart = 30_000;

/** Resolves when the server runs, and rejects if it will not run. Its Worker can fail before the program has come. */
function running(cluster: Tabraft, loading: Promise<unknown>): Promise<Tabraft> {
  return new Promise((resolve, reject) => {
    let timer = setTimeout(() => refuse(lost, "failed"), longestLoad);
    const over = () => {
      clearTimeout(timer);
      for (const end of ends) end(); // the server may stop and start again later
    };
    const refuse = (reason: string, code: string) => {
      over();
      const refused = () => reject(failure(code, reason));
      cluster.leave().then(refused, refused); // the page has no other way to end it
    };
    const ends = [
      cluster.on("end", ({ message, details }) => {
        over();
        reject(new Error(`${message}\n${details}`));
      }),
      cluster.on("state", (state) => {
        if (state.role !== "stopped") {
          over();
          resolve(cluster);
        } else if (!isComing(state)) {
          refuse(state.reason, state.problem);
        }
      }),
    ];
    loading.then(
      () => {
        clearTimeout(timer);
        timer = setTimeout(refuse, longestStart, late, "storage");
      },
      () => {
        over();
        cluster.leave().catch(() => {});
      },
    );
  });
}

const lost = `tab.wasm has not come within ${longestLoad / 60_000} minutes. Check the network, then call join() again.`;
const late =
  `The browser's storage has not answered for ${longestStart / 1000} s. ` +
  "Probably a debugger has stopped another tab of this site. " +
  "Close that tab or let it go on, then call join() again.";

/** Reports whether a server that does not run yet will run soon, perhaps as another server. */
function isComing({ problem, storage: { cause } }: State): boolean {
  return problem !== "link" && (problem !== "storage" || cause === "busy" || cause === "taken");
}
