// All that the page says about one moment, apart from the events. The simulator computes it (raft/stage/view.go), and
// Stage.view is the page's only copy.

/** A button or a menu item, and the simulator commands that it runs, one per line. */
export interface Action {
  label: string;
  command: string;
  title?: string;
}

/** A safety property, and whether it holds. */
export interface Property {
  name: string;
  text: string;
  holds: boolean;
}

/** A bug or an extension of Raft. "bug NAME" or "extension NAME" switches it on, and "off" after that off. */
export interface Switch {
  name: string;
  label: string;
  on: boolean;
}

export type KeyMove = "write" | "restartLeader" | "restartAll" | "timeOutOne" | "timeOutTwo" | "fork";

/** What only the playground offers. */
export interface Playground {
  extensions: Switch[];
  /** For each server, its menu's items after those that stop it, cut it off and fire its timer. */
  serverMoves: Action[][];
  /** A move that is impossible at this moment has no command. */
  clusterMoves: Action[];
  /** The commands of the moves that have a key, if they are possible at this moment. */
  keyMoves: Partial<Record<KeyMove, string>>;
  /** For each server, the index of the first server that it reaches. */
  sides: number[];
  /** The settings that came with a lesson or a story, in words, and the command that resets them. */
  inherited: string;
  reset: string;
}

export interface View {
  /** The number of servers so far. */
  servers: number;
  lights: Property[];
  bugs: Switch[];
  /** For each goal of the lesson, whether it is reached. */
  done: boolean[];
  /** True if actions in this history came with a link, so that it does not complete the lesson. */
  shared: boolean;
  /** Says which action the lesson is waiting for before time can pass. Empty if it is not waiting. */
  stands: string;
  /** Explains why the lesson's own steps would miss its next goal. Empty if they reach it. */
  stuck: string;
  /** The primary button. It is empty if only time has to pass. The command "back" starts over. */
  step: Action;
  /** For the next goal. Each says more than the one before. */
  hints: string[];
  /** The explanation of the question's answer. */
  why: string;
  /** Describes the last decisive moment so far, which was at `captionAt`. */
  caption: string;
  captionAt: number;
  /** "logs" if the lesson's main picture is not the ring. */
  picture: string;
  /** During joint consensus: how many of the old voters, and of the new ones, have stored the joint entry. */
  quorums: { stored: number; voters: number }[];
  playground?: Playground;
}

/** The view before the simulator's first reply. */
export const emptyView: View = {
  servers: 0,
  lights: [],
  bugs: [],
  done: [],
  shared: false,
  stands: "",
  stuck: "",
  step: { label: "", command: "" },
  hints: [],
  why: "",
  caption: "",
  captionAt: 0,
  picture: "",
  quorums: [],
};
