// Setup shared by /learn/ and /embed/: the simulator, its pictures and its shortcuts.

import { ClusterLogs } from "../pictures/logs";
import { ClusterRing } from "../pictures/ring";
import { listenToKeys } from "./keys";
import { Player } from "./player";
import { openStage, type Opened, type Stage } from "./stage";
import { StageControls } from "./stage-controls";
import { StageHistory } from "./stage-history";
import { StageScene } from "./stage-scene";
import { meta } from "../platform/meta";

declare global {
  /** The simulator is exposed on window for user scripts and tests. */
  interface Window {
    stage?: Stage;
  }
}

/** A simulator page that has started. `hash` is the URL fragment that was opened; the URL may have changed since. */
export interface Page {
  stage: Stage;
  player: Player;
  opened: Opened;
  hash: string;
  help: () => void;
}

const element = <E extends Element>(name: string) => document.querySelector<E>(name)!;

/**
 * Starts the simulator, then opens and plays the scenario or lesson in the URL. `kept` returns the link to a lesson's
 * saved session, if there is one.
 */
export async function startPage(kept?: (lesson: number) => string | undefined): Promise<Page> {
  customElements.define("cluster-ring", ClusterRing);
  customElements.define("cluster-logs", ClusterLogs);
  customElements.define("stage-scene", StageScene);
  customElements.define("stage-controls", StageControls);
  customElements.define("stage-history", StageHistory);
  const scene = element<StageScene>("stage-scene");
  if (location.hash === "") scene.expect();
  const stage = await openStage({
    worker: meta("stage-worker"),
    exec: meta("stage-exec"),
    program: meta("stage-program"),
  });
  const player = new Player(stage);
  const controls = element<StageControls>("stage-controls");
  const history = element<StageHistory>("stage-history");
  scene.start(player, history);
  controls.start(player);
  history.start(player);
  window.stage = stage;
  const { hash } = location,
    opened = await player.open(hash, kept);
  document.addEventListener("visibilitychange", () => player.saveWhileHidden());
  return { stage, player, opened, hash, ...listenToKeys(player, scene, controls) };
}

/** Shows why the simulator could not start. */
export function showStartFailure(error: unknown): void {
  const said = document.createElement("p");
  said.className = "notice";
  said.textContent = `The simulator could not start: ${(error as Error).message ?? error}. It needs a browser with WebAssembly; reloading may help.`;
  element("stage-scene").append(said);
}
