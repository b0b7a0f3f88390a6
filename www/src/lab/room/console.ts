// The console of a lab room. It sends each line to the student's Clerk or, for a bare Raft, to Start.

import { h, set } from "../../ui/dom";
import { CommandLine } from "../../ui/command-line";
import type { RoomModel } from "./model";

export class RoomConsole extends CommandLine {
  #model: RoomModel | undefined;
  #programKind = "";

  begin(model: RoomModel): void {
    this.#model = model;
    const draw = () => {
      if (!model.seats.some(({ digest }) => digest?.raft)) return; // the kind of program is not known yet
      const now = model.sharding ? "shards" : model.hasDatabase ? "database" : "Raft";
      if (now === this.#programKind) return;
      this.#programKind = now;
      set(this, "data-uncommitted", now === "Raft"); // Start returns before its command is committed
      if (now === "shards") {
        this.offer(["put x 1", "get x", "join 2", "move 7 2", "leave 2", "help"], "each key belongs to one shard");
      } else if (now === "database") {
        this.offer(["put x 1", "append x 2", "get x", "help"], "runs through your Clerk");
      } else {
        this.offer(["hello"], "any text is passed to ", h("code", {}, "Start"));
      }
    };
    model.changed.on(draw);
    draw();
  }

  protected override carryOut(line: string): Promise<string> {
    return this.#model!.execute(line);
  }
}
