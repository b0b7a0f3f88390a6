// <tabraft-console> is the command line of this tab's server.

import type { Result } from "../../client/api";
import { findServer, matchNormalized, parse, type ServerCommand } from "../../ui/console-syntax";
import { h } from "../../ui/dom";
import { live } from "../live";
import { cutOff } from "../network";
import { recentCommands, type WaitingWrite } from "../recent-commands";
import { duration, membersOf } from "../../ui/labels";
import { ownValue } from "../../ui/own";
import { CommandLine } from "../../ui/command-line";
import type { KeysHelp } from "./keys-help";
import type { WelcomePanel } from "./welcome-panel";

/** A write is drawn as waiting once it has taken this many milliseconds. Most are committed much sooner. */
const waitingAfter = 200;

export class CommandConsole extends CommandLine {
  override connectedCallback(): void {
    super.connectedCallback();
    this.offer(
      ["put color green", "get color", "cas color green blue", "help"],
      h("span", { class: "keyboard" }, h("kbd", {}, "/"), " to type, "),
      h("kbd", {}, "help"),
      " for commands",
    );
  }

  override focusInput(): void {
    document.querySelector<WelcomePanel>("tabraft-welcome")?.end();
    super.focusInput();
  }

  protected async carryOut(line: string): Promise<string | undefined> {
    const began = performance.now(),
      command = parse(line);
    if (!command) return undefined;
    if (command.name === "clear") {
      this.clear();
      return undefined;
    }
    if (command.name === "help") {
      document.querySelector<KeysHelp>("tabraft-keys")!.open();
      return "the help is open; ? opens it, too";
    }
    const respelled = await withStoredSpelling(command),
      write = writeOf(respelled),
      answered = showWhileWaiting(write);
    try {
      return await run(respelled, began, write);
    } finally {
      answered();
      live.redraw();
    }
  }
}

function writeOf(command: ServerCommand): WaitingWrite | undefined {
  if (!("key" in command) || command.name === "get" || !live.state) return undefined;
  return {
    op: command.name,
    key: command.key,
    value: "value" in command ? command.value : "",
    old: "old" in command ? command.old : null,
    after: live.state.lastIndex,
  };
}

/** Shows a slow write beside this tab's server, until the returned function is called. */
function showWhileWaiting(write: WaitingWrite | undefined): () => void {
  if (!write) return () => {};
  const timer = setTimeout(() => {
    recentCommands.waiting.add(write);
    live.redraw();
  }, waitingAfter);
  return () => {
    clearTimeout(timer);
    recentCommands.waiting.delete(write);
  };
}

/**
 * Returns the command with its key, and the expected value of a cas, spelled as they are in the store. This matters if
 * the typed text and the stored text differ only in Unicode normalization.
 */
async function withStoredSpelling(command: ServerCommand): Promise<ServerCommand> {
  if (!("key" in command) || !live.api || !/[^\x00-\x7f]/.test(JSON.stringify(command))) return command;
  const entries = (await live.api.entries().catch(() => ({}))) as Record<string, string>,
    key = matchNormalized(command.key, Object.keys(entries)),
    value = ownValue(entries, key);
  if (command.name !== "cas" || command.old === null || value === undefined) return { ...command, key };
  return { ...command, key, old: matchNormalized(command.old, [value]) };
}

/**
 * Explains why a write from the minority side of a partition has taken effect after all, or returns "". The text begins
 * the answer, because a small console shows only its first line.
 */
async function resentText(write: WaitingWrite | undefined, result: Result): Promise<string> {
  // Reading fails if the server has just stopped.
  const read = (from: number, to: number) => live.api!.log(from, to).catch(() => []),
    entry = write && (await recentCommands.discardedEntry(write, result, read));
  return entry ? "sent again, as its entry was discarded: " : "";
}

/** Executes a command, and describes the result. */
async function run(command: ServerCommand, began: number, write: WaitingWrite | undefined): Promise<string> {
  const { api, state } = live;
  if (!api || !state) throw new Error("the server in this tab is not up yet");
  const outcome = async (what: string, result: Result, at = "") => {
    const took = duration(performance.now() - began).replace(" ", "\u00a0"),
      place = `${at ? `${at} ` : ""}index ${result.index}, term ${result.term}`;
    return `${await resentText(write, result)}${what}  ·  ${place}, ${took}`;
  };
  const shown = (value: string | null) => (value === null ? "absent" : JSON.stringify(value));
  switch (command.name) {
    case "put": {
      const result = await api.put(command.key, command.value);
      return outcome(`${command.key} = ${shown(result.value)}`, result);
    }
    case "get": {
      const result = await api.get(command.key);
      return outcome(
        result.value === null ? `${command.key} is absent` : `${command.key} = ${shown(result.value)}`,
        result,
        "as of",
      );
    }
    case "cas": {
      const result = await api.cas(command.key, command.old, command.value); // rejects if the value differs
      return outcome(`${command.key} = ${shown(result.value)}`, result);
    }
    case "delete": {
      const result = await api.delete(command.key);
      return outcome(
        result.value === null ? `${command.key} was absent` : `${command.key} deleted, it was ${shown(result.value)}`,
        result,
      );
    }
    case "crash":
      await api.crash();
      return "crashed: memory lost, storage kept; restart starts it again";
    case "restart":
      await api.restart();
      return "restarted from storage";
    case "cut": {
      const members = membersOf(state),
        server = findServer(members, command.server);
      if (members.length === 1) throw new Error(`${server.name} has no others to be cut off from; open another tab`);
      await api.partition(cutOff(state, server.id));
      return `${server.name} is cut off from the others; heal ends the partition`;
    }
    case "heal":
      await api.partition([]);
      return state.teaching.groups.length > 0 ? "the partition is healed" : "there is no partition to heal";
    case "transfer": {
      const server = findServer(membersOf(state), command.server);
      await api.transfer(server.id);
      return `${server.name} leads`;
    }
    case "snapshot": {
      const { index } = await api.snapshot();
      return `the snapshot covers the entries up to ${index}`;
    }
    case "removal": {
      const { removeAfterMs } = await api.settings({ removeAfterMs: command.ms });
      return removeAfterMs === 0
        ? "servers that are away are not removed"
        : `servers that are away for ${duration(removeAfterMs)} are removed; voters only if the quorum shrinks`;
    }
    case "remove": {
      const server = findServer(membersOf(state), command.server);
      await api.remove(server.id);
      return `${server.name} has been removed from the cluster`;
    }
  }
}
