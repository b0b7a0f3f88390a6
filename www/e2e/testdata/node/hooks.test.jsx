// tabraft/react in strict mode, on members of tabraft/testing. TestComponentsInVitest runs this. Tests wait only
// for stable states.

import { cleanup, render, waitFor } from "@testing-library/react";
import { StrictMode, useEffect } from "react";
import { renderToString } from "react-dom/server";
import { RoomProvider, useCluster, useMachine } from "tabraft/react";
import { createRoom } from "tabraft/testing";
import { afterAll, afterEach, expect, test } from "vitest";

const room = await createRoom({ members: 1 }),
  [member] = room.members;
afterEach(cleanup);
afterAll(room.close);

const list = { initial: [], reduce: (all, item) => [...all, item] };
const wrapper = ({ children }) => (
  <StrictMode>
    <RoomProvider cluster={member}>{children}</RoomProvider>
  </StrictMode>
);
const until = (check) => waitFor(check, { timeout: 20_000 });

/** Appends each result of the hook to `results`. */
function Probe({ name, results, definition = list }) {
  results.push(useMachine(name, definition));
  return null;
}

test("components share one machine, and their actions keep their order", async () => {
  let calls = 0;
  const definition = { ...list, reduce: (...args) => (calls++, list.reduce(...args)) },
    [a, b, late] = [[], [], []];
  const probes = (...all) => all.map((results, i) => <Probe key={i} {...{ name: "order", results, definition }} />);
  const { rerender } = render(probes(a, b), { wrapper });
  expect(a[0][3]).toMatchObject({ ready: false, present: [], waiting: { helps: true } });
  const dispatchAll = () => Promise.all([a[0][1]("edit"), b[0][1]("submit"), a[0][1]("clear")]);
  await dispatchAll(); // before the machine has loaded
  const state = (await dispatchAll()).at(-1);
  expect([state.join(), calls]).toEqual(["edit,submit,clear,edit,submit,clear", 6]);
  expect(a.filter(([state, , , { ready }]) => state.length > 0 && !ready)).toEqual([]);

  rerender(probes(a, b, late));
  const { device } = member.state();
  expect(late[0][0]).toBe(state);
  expect(late[0][3]).toMatchObject({ ready: true, waiting: null, device, present: [device], cluster: member });
});

test("the actions of effects and cleanups are applied in order and acknowledged, including the last", async () => {
  const sent = [],
    done = [];
  function Seat({ dispatch }) {
    useEffect(() => {
      const send = (action) => void (sent.push(action), done.push(dispatch(action)));
      send("sit");
      return () => send("stand");
    }, [dispatch]);
    return null;
  }
  const Parent = () => <Seat dispatch={useMachine("seat", list)[1]} />;
  const { unmount } = render(
    <StrictMode>
      <RoomProvider cluster={member}>
        <Parent />
      </RoomProvider>
    </StrictMode>,
  );
  expect(await done.at(-1)).toEqual(["sit", "stand", "sit"]);
  unmount();
  expect(await done.at(-1)).toEqual(sent);
  expect(sent).toHaveLength(4);
});

test("an action long after the last unmount does not join the room again", async () => {
  const results = [],
    { unmount } = render(<Probe name="late" results={results} />, { wrapper });
  const [, dispatch] = results.at(-1);
  await dispatch("in time");
  unmount();
  await member.get("a later task");
  await expect(dispatch("late")).rejects.toMatchObject({ code: "stopped" });
});

test("a stopped machine reports its error, and remounting reopens it", async () => {
  const results = [],
    { rerender } = render(<Probe key="1" name="gone" results={results} />, { wrapper });
  await results.at(-1)[1]("deleted");
  await member.deleteMachine("gone");
  await until(() => expect(results.at(-1)[2]).toMatchObject({ code: "stopped" }));
  expect(results.at(-1)[3].waiting.helps).toBe(false);
  rerender(<Probe key="2" name="gone" results={results} />);
  expect(await results.at(-1)[1]("new")).toEqual(["new"]);
});

test("a bad definition and a failed join() are errors", async () => {
  const [bad, alone] = [[], []];
  render(<Probe name="bad" results={bad} definition={{ initial: 0 }} />, { wrapper });
  render(<Probe name="alone" results={alone} />); // join() does not work in Node
  for (const [results, code] of [
    [bad, "invalid"],
    [alone, "failed"],
  ]) {
    await expect(results.at(-1)[1]("action")).rejects.toMatchObject({ code });
    await until(() => expect(results.at(-1).slice(2)).toMatchObject([{ code }, { waiting: { helps: false } }]));
  }
});

test("useCluster tells an empty result from one that is loading", async () => {
  const Items = () => {
    const [items, , , { ready }] = useCluster("item/");
    return ready ? `${Object.keys(items).length} items` : "loading";
  };
  expect(renderToString(wrapper({ children: <Items /> }))).toBe("loading");
  const { container } = render(<Items />, { wrapper });
  await until(() => expect(container.textContent).toBe("0 items"));
  await member.put("item/1", "");
  await until(() => expect(container.textContent).toBe("1 items"));
});

test("mounted hooks resume when a deleted machine is created again", async () => {
  const results = [];
  render(<Probe name="again" results={results} />, { wrapper });
  const [, dispatch] = results.at(-1);
  await dispatch("deleted");
  await member.deleteMachine("again");
  await until(() => expect(results.at(-1)[2]).toMatchObject({ code: "stopped" }));
  await member.machine("again", list).dispatch("new");
  await until(() => expect(results.at(-1)).toMatchObject([["new"], dispatch, undefined, { waiting: null }]));
  expect(await dispatch("next")).toEqual(["new", "next"]);
});
