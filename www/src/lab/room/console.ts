// <tabraft-console> in a lab room: a line for the student's Clerk or, without a database, for Start.

import { h } from "../../ui/dom";
import { CommandLine } from "../../room/elements/command-line";
import type { RoomModel } from "./model";

export class RoomConsole extends CommandLine {
  #model: RoomModel | undefined;
  #offered = "";

  begin(model: RoomModel): void {
    this.#model = model;
    const draw = () => {
      const now = model.sharding ? "shards" : model.hasDatabase ? "database" : "Raft";
      if (now === this.#offered) return;
      this.#offered = now;
      if (now === "shards") {
        this.offer(
          ["put x 1", "get x", "join 2", "move 7 2", "leave 2", "help"],
          "each key belongs to one of twelve shards",
        );
      } else if (now === "database") {
        this.offer(["put x 1", "append x 2", "get x", "help"], "your Clerk in this tab carries it out");
      } else {
        this.offer(["hello"], "any text is a command for ", h("code", {}, "Start"));
      }
    };
    model.changed.on(draw);
    draw();
  }

  protected override carryOut(line: string): Promise<string> {
    return this.#model!.carryOut(line);
  }
}
