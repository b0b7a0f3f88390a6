// The common part of /learn/ and /embed/: the stage, its pictures and its keys.

import { StoryDiagram } from "../pictures/diagram";
import { StoryLogs } from "../pictures/logs";
import { StoryRing } from "../pictures/ring";
import { listenToKeys } from "./keys";
import { Player } from "./player";
import { openStage, type Opened, type Stage } from "./stage";
import { StageControls } from "./stage-controls";
import { StageHistory } from "./stage-history";
import { StageScene } from "./stage-scene";

declare global {
  /** For people's scripts, and for tests. */
  interface Window {
    stage?: Stage;
  }
}

/** hash is the part of the address that was opened. The address may have changed since. */
export interface Page {
  stage: Stage;
  player: Player;
  opened: Opened;
  hash: string;
  help: () => void;
}

const element = <E extends Element>(name: string) => document.querySelector<E>(name)!;

/** Starts the stage, opens the story or lesson that the address names, and plays it. kept: see Player.open. */
export async function startPage(kept?: (lesson: number) => string | undefined): Promise<Page> {
  customElements.define("story-ring", StoryRing);
  customElements.define("story-diagram", StoryDiagram);
  customElements.define("story-logs", StoryLogs);
  customElements.define("stage-scene", StageScene);
  customElements.define("stage-controls", StageControls);
  customElements.define("stage-history", StageHistory);
  const meta = (name: string) => element<HTMLMetaElement>(`meta[name="${name}"]`).content;
  const scene = element<StageScene>("stage-scene");
  if (location.hash === "") scene.expect();
  const stage = await openStage({
    worker: meta("stage-worker"),
    exec: meta("stage-exec"),
    program: meta("stage-program"),
  });
  const player = new Player(stage);
  const controls = element<StageControls>("stage-controls");
  scene.start(player);
  controls.start(player);
  element<StageHistory>("stage-history").start(player);
  window.stage = stage;
  const { hash } = location,
    opened = await player.open(hash, kept);
  document.addEventListener("visibilitychange", () => void player.putAside());
  return { stage, player, opened, hash, ...listenToKeys(scene, controls) };
}

/** Shows the reason why the stage does not start. */
export function failed(error: unknown): void {
  const said = document.createElement("p");
  said.className = "notice";
  said.textContent = `The stage does not start: ${(error as Error).message ?? error}. It needs a browser with WebAssembly; reloading may help.`;
  element("stage-scene").append(said);
}
