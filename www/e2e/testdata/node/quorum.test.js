// The quorums of tabraft/testing, which must behave as those of join(). TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createRoom } from "tabraft/testing";

async function roomOf(t, options) {
  const room = await createRoom(options);
  t.after(room.close);
  return room;
}

const votersOf = async (member) => (await member.fresh()).configuration.voters;

/** Repeats a write until it is acknowledged, because an election on a busy computer can outlast one attempt. */
async function write(member, key) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await member.put(key, "written");
    } catch (error) {
      if (attempt === 10) throw error;
    }
  }
}

test("the host writes without its guests", async (t) => {
  const room = await roomOf(t, { quorum: "host" });
  const [host, ...guests] = room.members;
  assert.deepEqual(await votersOf(host), [host.state().id]);
  for (const guest of guests) await room.stop(guest);
  await write(host, "alone");
  await room.start(guests[0]);
  await room.settled();
  assert.equal((await guests[0].get("alone")).value, "written");
});

test("guests cannot write until the host returns", async (t) => {
  const room = await roomOf(t, { members: 2, quorum: "host" });
  const [host] = room.members,
    guest = await room.join();
  await room.stop(host);
  await assert.rejects(guest.put("early", "written"), { code: /^(no-leader|uncertain)$/ });
  await room.start(host);
  await write(guest, "late");
});

test("join() rejects without a quorum, and works again with one", async (t) => {
  const room = await roomOf(t, { members: 1, quorum: "host" });
  const [host] = room.members;
  await room.stop(host);
  await assert.rejects(room.join(), { code: "no-leader", message: /30 s/ });
  await room.start(host);
  await write(await room.join(), "admitted");
});

test("a dynamic room continues while its members leave one after another", async (t) => {
  const room = await roomOf(t, { members: 4, quorum: "dynamic" });
  const [last, ...others] = room.members;
  assert.equal(last.state().voting.quorum, "dynamic");
  assert.equal((await votersOf(last)).length, 3);
  for (const [i, member] of others.entries()) {
    await member.leave();
    await write(last, `after ${i}`);
  }
});

test("a room is fixed by default, and an unknown quorum is refused", async (t) => {
  const { members } = await roomOf(t, { members: 4 });
  assert.equal((await votersOf(members[0])).length, 4);
  await assert.rejects(createRoom({ quorum: "owner" }), { code: "invalid", message: /quorum must be/ });
});
