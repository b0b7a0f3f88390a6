// React may render a component several times before it mounts. Below <RoomProvider invitation>, each attempt must get
// the same `cluster`, or a program that compares or caches by it never finishes. TestComponentsInVitest runs this.

import { waitFor } from "@testing-library/dom";
import { Fragment, startTransition, StrictMode, Suspense, use, useEffect, useLayoutEffect, useState } from "react";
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

/** Renders a page with the component `First`. Once that page has joined, it returns a function that adds to it. */
async function joinedPage({ Mode = Fragment, First = Fragment } = {}) {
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
        <First />
        <Page />
      </RoomProvider>
    </Mode>,
  );
  await until(() => expect(cluster).toBeDefined());
  return add;
}

/** Returns a component that suspends on a promise for each cluster, and the map of those promises. */
function loader(useItsCluster) {
  const loads = new Map();
  function Loaded() {
    const cluster = useItsCluster();
    if (loads.size > 5) return "it keeps loading";
    if (!loads.has(cluster)) loads.set(cluster, cluster.get("title"));
    use(loads.get(cluster));
    return "loaded";
  }
  return { Loaded, loads };
}

const hooks = {
  useRoom: () => useRoom().cluster,
  useCluster: () => useCluster("title")[1],
  useMachine: () => useMachine("list", list)[3].cluster,
};

describe.each(Object.keys(hooks))("the cluster of %s", (hook) => {
  const useItsCluster = hooks[hook];

  test.each([
    ["an update", Fragment, (update) => update()],
    ["strict mode", StrictMode, (update) => update()],
    ["a transition", Fragment, startTransition],
  ])("loads a cached promise once in %s", async (_, Mode, schedule) => {
    const add = await joinedPage({ Mode }),
      { Loaded, loads } = loader(useItsCluster);
    schedule(() =>
      add(
        <Suspense>
          <Loaded />
        </Suspense>,
      ),
    );
    await until(() => expect(main.textContent).not.toBe(""));
    expect([main.textContent, loads.size]).toEqual(["loaded", 1]);
  });

  test("loads a cached promise at most twice if the fallback has a hook", async () => {
    const add = await joinedPage(),
      { Loaded, loads } = loader(useItsCluster),
      Fallback = () => void useRoom();
    add(
      <Suspense fallback={<Fallback />}>
        <Loaded />
      </Suspense>,
    );
    await until(() => expect(main.textContent).not.toBe(""));
    expect(loads.size).toBeLessThanOrEqual(2);
  });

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

test("hooks that mount together after the join have one cluster", async () => {
  const clusters = new Set();
  function User({ useItsCluster }) {
    clusters.add(useItsCluster());
    return "+";
  }
  (await joinedPage())(Object.keys(hooks).map((hook) => <User key={hook} useItsCluster={hooks[hook]} />));
  await shows("+++");
  expect(clusters.size).toBe(1);
});

test("hooks that mount together can write although their options differ", async () => {
  const useWithOptions = () => useCluster("title", { storage: "tabraft" })[1],
    clusters = [];
  let isOpen = false;
  const First = () => void (isOpen = useWithOptions() !== undefined),
    add = await joinedPage({ First });
  await until(() => expect(isOpen).toBe(true));
  function Both() {
    clusters.push(useWithOptions(), useRoom().cluster);
    return "shown";
  }
  add(<Both />);
  await shows("shown");
  for (const cluster of clusters) await cluster.put("title", "written");
});
