// Below <RoomProvider invitation>, a hook keeps its `cluster` and its `dispatch` while it stays in one room. Otherwise
// a program that compares them would render forever. TestComponentsInVitest runs this.

import { waitFor } from "@testing-library/dom";
import { Fragment, StrictMode, Suspense, use, useEffect, useLayoutEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { RoomProvider, useCluster, useMachine, useRoom } from "tabraft/react";
import { createRoom } from "tabraft/testing";
import { afterAll, afterEach, describe, expect, test, vi } from "vitest";

// join() needs a browser, so it returns a member of a room in memory.
vi.mock("tabraft", () => ({ join: async () => joined }));
const room = await createRoom({ members: 1 }),
  joined = { ...room.members[0], leave: async () => {} };
afterAll(room.close);

const list = { initial: [], reduce: (all, item) => [...all, item] };
const until = (check) => waitFor(check, { timeout: 20_000, interval: 5 });

let main, root;
afterEach(() => root.unmount());
const shows = (text) => until(() => expect(main.textContent).toBe(text));

/** Renders a page. Once it has joined, it returns a function that adds to it. */
async function joinedPage({ Mode = Fragment } = {}) {
  let cluster, add;
  function Page() {
    const [child, setChild] = useState();
    [cluster, add] = [useRoom().cluster, setChild];
    return child;
  }
  main = document.createElement("main");
  root = createRoot(main, { onUncaughtError: ({ message }) => main.append(message) });
  root.render(
    <Mode>
      <RoomProvider invitation>
        <Page />
      </RoomProvider>
    </Mode>,
  );
  await until(() => expect(cluster).toBeDefined());
  return add;
}

const hooks = {
  useRoom: () => useRoom().cluster,
  useCluster: () => useCluster("title")[1],
  useMachine: () => useMachine("list", list)[3].cluster,
};

describe.each(Object.keys(hooks))("the cluster of %s", (hook) => {
  const useItsCluster = hooks[hook];

  test.each([
    ["normally", Fragment],
    ["in strict mode", StrictMode],
  ])("can be compared while rendering %s, and resets no state after the mount", async (_, Mode) => {
    function Draft() {
      const cluster = useItsCluster(),
        [last, setLast] = useState(),
        [text, setText] = useState("");
      if (cluster !== last) {
        setLast(cluster);
        setText("reset");
      }
      useLayoutEffect(() => setText("kept"), []);
      return text;
    }
    (await joinedPage({ Mode }))(<Draft />);
    await until(() => expect(main.textContent).not.toBe(""));
    expect(main.textContent).toBe("kept");
  });

  test("stays the same after the mount, so an effect that depends on it runs once", async () => {
    let runs = 0;
    function Counted({ text }) {
      const cluster = useItsCluster(),
        [shown, setShown] = useState("");
      useEffect(() => void runs++, [cluster]);
      useEffect(() => setShown(text), [text]);
      return shown;
    }
    const add = await joinedPage();
    for (const text of ["mounted", "rendered again"]) {
      add(<Counted text={text} />);
      await shows(text);
    }
    expect(runs).toBe(1);
  });
});

test("dispatch can be compared while rendering", async () => {
  function Compared() {
    const [, dispatch] = useMachine("list", list),
      [last, setLast] = useState();
    if (dispatch !== last) setLast(() => dispatch);
    return "shown";
  }
  (await joinedPage())(<Compared />);
  await until(() => expect(main.textContent).not.toBe(""));
  expect(main.textContent).toBe("shown");
});

test("a promise that is cached by link loads once", async () => {
  const loads = new Map();
  function Loaded() {
    const { cluster, link } = useRoom();
    if (!loads.has(link)) loads.set(link, cluster.get("title"));
    use(loads.get(link));
    return "loaded";
  }
  const add = await joinedPage({ Mode: StrictMode });
  add(
    <Suspense>
      <Loaded />
    </Suspense>,
  );
  await shows("loaded");
  expect(loads.size).toBe(1);
});
