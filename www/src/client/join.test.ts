import assert from "node:assert/strict";
import { test } from "node:test";
import type { State, Tabraft } from "./api";
import { shareCluster } from "./join";

/** Starts a server of which only the state, the event "end" and leave() are needed. */
class Servers {
  begun = 0;
  running = 0;
  begin = async (): Promise<Tabraft> => {
    const link = `http://localhost/#room=${++this.begun}&key=k`;
    assert.equal(++this.running, 1, "two servers of one page run at the same time");
    return {
      state: () => ({ room: { link } }) as State,
      on: () => () => {},
      leave: async () => {
        await new Promise((resolve) => setTimeout(resolve, 2));
        this.running--;
      },
    } as unknown as Tabraft;
  };
}

const asked = (fragment = "") => ({ fragment, storage: "tabraft" });

test("two parts of a page share one server, which ends when both have left", async () => {
  const servers = new Servers();
  const [first, second] = await Promise.all([
    shareCluster(asked(), servers.begin),
    shareCluster(asked(), servers.begin),
  ]);
  assert.equal(first, second);
  assert.equal(
    await shareCluster(asked("room=1&key=k"), servers.begin),
    first,
    "the invitation leads to the same room",
  );
  await first.leave();
  await first.leave();
  assert.equal(servers.running, 1);
  await first.leave();
  assert.deepEqual([servers.begun, servers.running], [1, 0]);
});

test("React's strict mode joins, leaves and joins again, and has one server", async () => {
  const servers = new Servers();
  const mount = () => {
    const joined = shareCluster(asked(), servers.begin);
    return { joined, unmount: () => joined.then((cluster) => cluster.leave()) };
  };
  const left = mount().unmount();
  const again = mount();
  await left;
  assert.deepEqual([servers.begun, servers.running], [1, 1]);
  const other = again.unmount().then(() => {}); // another page of the application is shown
  const next = mount();
  await other;
  assert.equal(await next.joined, await again.joined);
  await next.unmount();
  assert.deepEqual([servers.begun, servers.running], [1, 0]);
});

test("a page that has left can join again", async () => {
  const servers = new Servers();
  const left = (await shareCluster(asked(), servers.begin)).leave();
  await new Promise((resolve) => setTimeout(resolve, 1));
  await (await shareCluster(asked(), servers.begin)).leave();
  await left;
  assert.deepEqual([servers.begun, servers.running], [2, 0]);
});

test("a page that could not join can try again", async () => {
  const servers = new Servers();
  const failed = shareCluster(asked(), () => Promise.reject(new Error("no network")));
  await assert.rejects(failed, /no network/);
  await (await shareCluster(asked(), servers.begin)).leave();
  assert.equal(servers.begun, 1);
});
