// Makes the page a server of the cluster. The server runs in a Worker; the page starts it, creates its connections,
// and is its client. This file never changes the page's URL or history.

import type { Page, State } from "./api";
import { Client } from "./client";
import { Extras } from "./extras";
import { renewScript } from "../platform/program";
import { rememberedInTab, rememberInTab } from "../platform/web-storage";
import { isRemoved } from "./status";
import { Server, type ServerFiles } from "./server";

/**
 * How long a closing page blocks, in milliseconds, so that its servers can notify their peers. A page with the leader
 * blocks longer, because the leader also transfers its leadership, which takes 1 or 2 ms.
 */
const closeGrace = 10;
const leaderCloseGrace = 30;

/** Why a page starts a server. "back" is a return from the back/forward cache. */
type Cause = "first" | "back" | "thaw" | "again" | "recovery" | "extra";

/** Starts the server. The first "state" event means that the server is up, and an "end" event that it cannot run. */
export function start(parts: ServerFiles, page: Omit<Page, "hidden" | "memory">): Client {
  let stop = (): void => {};
  let server: Server<string>;
  /** Each return to the page allows one recovery. A suspended server may report its failure only after that return. */
  let mayRecover = false;
  const extras = new Extras(parts);
  const ephemeral = new Map<string, object>();
  const client = new Client(() => {
    stop();
    extras.notify("leave");
  });
  const notify = (name: string, args?: object) => {
    client.notify(name, args);
    extras.notify(name, args);
  };
  const listeners: [EventTarget, string, () => void][] = [
    [document, "visibilitychange", visibilityChanged],
    [window, "online", () => notify("retry")],
    [window, "pagehide", () => closeUntilReturn("back")], // the back/forward cache may restore the page
    // A frozen page would keep its servers locked, so that no other tab could take them over.
    [document, "freeze", () => staysStopped(client.state()) || closeUntilReturn("thaw")],
  ];

  function visibilityChanged(): void {
    notify("hidden", { on: document.hidden });
    mayRecover = !document.hidden;
    recoverIfNeeded();
  }

  /** iOS may abort a write, or end the storage's process, while the screen is locked. The data survives both. */
  function recoverIfNeeded(): void {
    if (!mayRecover || !wasInterrupted(client.state())) return;
    stop();
    extras.stop();
    parts.script = renewScript(parts.script);
    begin("recovery");
  }

  /** Closes the page's servers before it stops running, and starts again when it returns. */
  function closeUntilReturn(cause: Cause): void {
    server.prepareToClose();
    extras.prepareToClose();
    notify("leave");
    const until = performance.now() + (hostsLeader(client.state()) ? leaderCloseGrace : closeGrace);
    while (performance.now() < until); // the servers keep running in their Workers
    stop();
    extras.stop();
    stop = onReturn(() => begin(cause));
  }

  /** Returns the configuration for the next server. */
  function now(cause: Cause): Page {
    const last = client.state(); // the state of the previous server, if there was one
    if (last?.room.link) page = { ...page, fragment: new URL(last.room.link).hash, settings: last.settings };
    const continues = Boolean(last?.room.link) && cause !== "back";
    return { ...page, continues, recovers: cause === "recovery", hidden: document.hidden, memory: rememberedInTab() };
  }

  function begin(cause: Cause): void {
    server = new Server<string>(
      parts,
      { ...now(cause), ephemeral: Object.fromEntries(ephemeral) },
      (batch) => {
        client.receive(batch);
        recoverIfNeeded();
      },
      (details) => {
        stop();
        extras.notify("leave");
        const was = client.state()
          ? "stopped: its program ended. What it stored is safe; reload the tab to restart it."
          : "could not start.";
        client.end(`This server ${was}`, details);
      },
    );
    stop = () => {
      mayRecover = false;
      server.stop();
      for (const [target, event, fn] of listeners) target.removeEventListener(event, fn);
    };
    for (const [target, event, fn] of listeners) target.addEventListener(event, fn);
    client.open((calls) => server.post(calls), ["back", "thaw", "recovery"].includes(cause));
  }

  client.on("remember", ({ key, value }) => rememberInTab(key, value));
  client.on("ephemeral", ({ key, held }) => (held ? ephemeral.set(key, held) : ephemeral.delete(key)));
  client.on("stored", persistStorage);
  client.on("extras", (ids) => extras.run(ids, { ...now("extra"), host: client.state().id }));
  client.on("no extras", () => extras.stop());
  client.on("resigning", () => extras.notify("resign"));
  client.on("state", (state) => extras.update(state));
  client.on("again", () => {
    stop();
    begin("again");
  });
  begin("first");
  return client;
}

/**
 * Calls `returned` once, at the first event that shows that the page runs again. Browsers differ in which of these
 * events they have. The listeners capture, so that they run before those in which the application makes calls.
 * Returns a function that cancels the wait.
 */
function onReturn(returned: () => void): () => void {
  const waiting = new AbortController(),
    options = { capture: true, signal: waiting.signal };
  const done = () => {
    waiting.abort();
    returned();
  };
  document.addEventListener("resume", done, options);
  document.addEventListener("visibilitychange", () => document.hidden || done(), options); // it also follows pagehide
  window.addEventListener("pageshow", done, options);
  return () => waiting.abort();
}

/** Reports whether somebody has stopped the server on purpose, which a thaw must not undo. */
function staysStopped(state?: State): boolean {
  return state !== undefined && (state.problem === "crashed" || isRemoved(state));
}

/** Reports whether a server has run, and was stopped by a failure of its storage that may have passed. */
function wasInterrupted(state?: State): boolean {
  return state?.problem === "storage" && state.id !== "" && ["closed", "other"].includes(state.storage.cause);
}

/** Reports whether one of this page's servers is the leader. */
function hostsLeader(state?: State): boolean {
  return state?.members.some(({ id, self, host }) => id === state.leader && (self || host === state.id)) ?? false;
}

/**
 * Requests persistent storage, which is not evicted when the disk gets full. Some browsers prompt the user, so the
 * page waits until it has stored something.
 */
function persistStorage(): void {
  navigator.storage?.persist?.().catch(() => {}); // persist() is unavailable over plain HTTP
}
