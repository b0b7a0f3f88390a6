// A tab with the lessons' page, without its pictures. The simulator runs in learn_test.go, in place of a Worker.

import { Player } from "../../src/simulator/player";
import { Stage } from "../../src/simulator/stage";
import type { Answer, Call, Start } from "../../src/simulator/stage.worker";

let workers = 0;

class RemoteWorker {
  onmessage: (event: { data: Answer }) => void = () => {};
  #address = `${process.env["SIMULATORS"]}/${++workers}`;

  postMessage(message: Start | Call): void {
    if ("call" in message) void this.#send(message);
  }

  async #send(message: Call): Promise<void> {
    const response = await fetch(this.#address, { method: "POST", body: JSON.stringify(message) });
    this.onmessage({ data: { call: message.call, reply: await response.text() } });
  }
}

/** A sessionStorage. As in a browser, its items are its own properties. */
class TabStorage {
  setItem(name: string, value: string): void {
    Reflect.set(this, name, value);
  }

  removeItem(name: string): void {
    Reflect.deleteProperty(this, name);
  }
}

// No frame ever comes, so virtual time passes only by a test's commands.
Object.assign(globalThis, {
  requestAnimationFrame: () => 1,
  cancelAnimationFrame: () => {},
  matchMedia: () => ({ matches: false }),
});

/** Opens the page at a URL fragment, in a new tab. */
export function openPage(hash: string): Promise<Player> {
  Object.assign(globalThis, { sessionStorage: new TabStorage() });
  return load(hash);
}

/** Reloads the page that was opened last. Its address names what is open. */
export function reload(player: Player): Promise<Player> {
  const hash = player.stage.opened!.hash.replace(/^#?/, "#");
  Object.assign(globalThis, { location: { hash }, document: { hidden: true } });
  player.saveWhileHidden();
  return load(hash);
}

async function load(hash: string): Promise<Player> {
  Object.assign(globalThis, { location: { hash }, document: { hidden: false } });
  const stage = new Stage(new RemoteWorker() as unknown as Worker);
  await stage.start(Promise.resolve({}));
  const player = new Player(stage);
  await player.open(hash);
  return player;
}
