// Makes the page a server of the cluster. The server runs in a Worker. The page starts it, makes
// its connections, and is its client. This file changes neither the page's address nor its history.

import type { Page, State } from "./api";
import { Client } from "./client";
import { Extras } from "./extras";
import { rememberedInTab, rememberInTab } from "./web-storage";
import { Server, type Parts } from "./server";

/** How long a page waits when it closes, in milliseconds, so that its servers can say goodbye to
 * the others. A leader asks another server to lead, which takes 1 or 2 ms. */
const lastWords = 10;
const lastWordsOfLeader = 30;

/** Starts the server. It is up at the first event "state". If it cannot run, the event "end"
 * comes. */
export function start(parts: Parts, page: Omit<Page, "hidden" | "memory">): Client {
  let stop = (): void => {};
  let server: Server<string>;
  const extras = new Extras(parts);
  const client = new Client(() => {
    stop();
    extras.tell("leave");
  });
  const tell = (name: string, args?: object) => {
    client.tell(name, args);
    extras.tell(name, args);
  };
  const followed: [EventTarget, string, () => void][] = [
    [document, "visibilitychange", () => tell("hidden", { on: document.hidden })],
    [window, "online", () => tell("retry")],
    [document, "resume", () => tell("retry")], // the page was frozen
    [
      window,
      "pagehide",
      () => {
        server.standStill();
        extras.standStill();
        tell("leave");
        const until = performance.now() + (leadsHere(client.state()) ? lastWordsOfLeader : lastWords);
        while (performance.now() < until); // the servers go on in their Workers
        stop();
        extras.stop();
        window.addEventListener("pageshow", begin, { once: true }); // the page comes back from the browser's cache
      },
    ],
  ];

  /** Returns the page as the next server has to know it. */
  function now(): Page {
    const last = client.state(); // of the previous server, if there was one
    if (last?.room.link) page = { ...page, fragment: new URL(last.room.link).hash, settings: last.settings };
    return { ...page, hidden: document.hidden, memory: rememberedInTab() };
  }

  function begin(): void {
    server = new Server<string>(
      parts,
      now(),
      (batch) => client.hear(batch),
      (details) => {
        stop();
        extras.tell("leave");
        const was = client.state()
          ? "stopped: its program ended. What it stored is safe; reload the tab to restart it."
          : "could not start.";
        client.end(`This server ${was}`, details);
      },
    );
    stop = () => {
      server.stop();
      for (const [target, event, fn] of followed) target.removeEventListener(event, fn);
    };
    for (const [target, event, fn] of followed) target.addEventListener(event, fn);
    client.open((calls) => server.tell(calls));
  }

  client.on("remember", ({ key, value }) => rememberInTab(key, value));
  client.on("stored", keepStorage);
  client.on("extras", (ids) => extras.run(ids, { ...now(), host: client.state().id }));
  client.on("no extras", () => extras.stop());
  client.on("state", (state) => extras.follow(state));
  client.on("again", () => {
    stop();
    begin();
  });
  begin();
  return client;
}

/** Reports whether a server of this page leads. */
function leadsHere(state?: State): boolean {
  return state?.members.some(({ id, self, host }) => id === state.leader && (self || host === state.id)) ?? false;
}

/** Asks the browser to keep the site's data even when the disk gets full. Some browsers ask their
 * user. So the page waits until there is something to keep. */
function keepStorage(): void {
  navigator.storage?.persist?.().catch(() => {}); // missing on plain http
}
