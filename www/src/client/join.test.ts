import assert from "node:assert/strict";
import { test } from "node:test";
import type { State, Tabraft } from "./api";
import { newRoom, shareCluster } from "./join";

/** Starts fake servers that have only state(), leave() and the "end" event. */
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

test("two components share one server, which stops when both have left", async () => {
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

test("React's strict mode, which joins, leaves and joins again, starts only one server", async () => {
  const servers = new Servers();
  const mount = () => {
    const joined = shareCluster(asked(), servers.begin);
    return { joined, unmount: () => joined.then((cluster) => cluster.leave()) };
  };
  const left = mount().unmount();
  const again = mount();
  await left;
  assert.deepEqual([servers.begun, servers.running], [1, 1]);
  const other = again.unmount().then(() => {}); // the application navigates to another view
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

test("join() can be retried after a failure", async () => {
  const servers = new Servers();
  const failed = shareCluster(asked(), () => Promise.reject(new Error("no network")));
  await assert.rejects(failed, /no network/);
  await (await shareCluster(asked(), servers.begin)).leave();
  assert.equal(servers.begun, 1);
});

test("a second join() rejects an option that the running server would ignore", async () => {
  const servers = new Servers();
  const join = (given: Record<string, string | undefined>) =>
    shareCluster({ ...asked(), given, defaults: { signal: "" } }, servers.begin);
  const first = await join({ quorum: "host" });
  await assert.rejects(join({ signal: "wss://a" }), { code: "invalid", message: /without `signal`/ });
  await assert.rejects(join({ quorum: "dynamic" }), { code: "invalid", message: /with another `quorum`/ });
  assert.equal(await join({ signal: "", quorum: undefined }), first);
  await first.leave();
  void Promise.resolve().then(() => first.leave()); // the cleanup of an effect whose options have changed
  await (await join({ quorum: "dynamic" })).leave();
  assert.deepEqual([servers.begun, servers.running], [2, 0]);
});

test("each join() of a new room starts a server, and that room becomes the default", async () => {
  const begin = () => new Servers().begin();
  const [first, second] = [await shareCluster(asked(newRoom), begin), await shareCluster(asked(newRoom), begin)];
  assert.notEqual(first, second);
  assert.equal(await shareCluster(asked(), begin), second);
  for (const cluster of [first, second, second]) await cluster.leave();
});

test("join() without a room shares the server of a room that this browser created and opened by its link", async () => {
  const servers = new Servers();
  const cluster = await shareCluster(asked("room=1&key=k"), servers.begin);
  assert.equal(await shareCluster(asked(), servers.begin), cluster);
  await Promise.all([cluster.leave(), cluster.leave()]);
});
