// Tests the rules of the game on a real cluster in memory: node --test snakes.test.js

import assert from "node:assert/strict";
import { test } from "node:test";
import { createRoom } from "tabraft/testing";
import * as rules from "./snakes.js";

async function play(t) {
  const room = await createRoom({ members: 3 });
  t.after(room.close);
  const games = room.members.map((member) => member.machine("snakes", rules));
  return { room, games, here: room.members.map((member) => member.state().id) };
}

test("a player steers its own snake, but not backwards, and a spectator steers none", async (t) => {
  const {
    games: [host, player, spectator],
    here,
  } = await play(t);
  const move = async () => (await host.dispatch({ here: here.slice(0, 2) })).snakes.slice(0, 2).map(({ way }) => way);
  await move();
  await player.dispatch({ turn: "ArrowDown" });
  await host.dispatch({ turn: "ArrowLeft" });
  assert.deepEqual(await move(), ["ArrowRight", "ArrowDown"]);
  await assert.rejects(spectator.dispatch({ turn: "ArrowUp" }), /only watch/);
});

test("the game goes on without its host, and all pages see the same robots and apples", async (t) => {
  const { room, games, here } = await play(t);
  const moves = (game, here) => Promise.all(Array.from({ length: 100 }, () => game.dispatch({ here })));
  await moves(games[0], here);
  await room.stop(room.members[0]);
  const last = (await moves(games[1], here.slice(1))).at(-1);
  assert.deepEqual(
    last.snakes.map(({ player }) => player),
    [undefined, here[1], here[2], undefined],
  );
  assert.equal(last.host, here[1]);
  await room.start(room.members[0]);
  await room.settled();
  for (const game of games) assert.deepEqual(game.state, last);
});
