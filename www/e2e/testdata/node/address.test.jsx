// <RoomProvider invitation> with each order in which a router can change the address and render. TestComponentsInVitest
// runs this in jsdom, which lacks the Navigation API. router_walk_test.go has the real routers in real browsers.

import { waitFor } from "@testing-library/dom";
import { startTransition, StrictMode, useEffect, useInsertionEffect, useLayoutEffect, useRef, useState } from "react";
import { createContext, Fragment, Suspense, use, useContext } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { join } from "tabraft";
import { RoomProvider, useCluster, useMachine, useRoom } from "tabraft/react";
import { createRoom } from "tabraft/testing";
import { afterAll, afterEach, beforeEach, describe, expect, test, vi } from "vitest";

// join() needs a browser, so it returns a member of a room in memory.
vi.mock("tabraft", () => ({
  join: vi.fn(async ({ room }) => ({
    ...[friend, own].find((m) => m.state().room.name === room),
    leave: async () => {},
  })),
}));
const rooms = [await createRoom({ members: 1 }), await createRoom({ members: 1 })],
  [friend, own] = rooms.map((room) => room.members[0]);
afterAll(() => Promise.all(rooms.map((room) => room.close())));

globalThis.navigation = document.createElement("nav"); // as in a page that has <nav id="navigation">

const list = { initial: [], reduce: (all, item) => [...all, item] };
const until = (check) => waitFor(check, { timeout: 20_000, interval: 5 });
const fragmentOf = (member) => new URL(member.state().room.link).hash;

// Each test has a machine and keys of its own `name`. `writes` has the outcome of each write.
let name, writes, root, go, hook;
beforeEach(({ task }) => {
  [name, writes, hook] = [task.id, [], undefined];
  history.replaceState(null, "", `/old${fragmentOf(friend)}`);
  root = createRoot(document.createElement("main"));
});
afterEach(() => root.unmount());

function record(text, write) {
  const outcome = write.then(
    () => text,
    ({ code }) => `${text}: ${code}`,
  );
  writes.push(outcome);
}

/** Each way to write, as a hook. `write` changes only if the hook's means to write do. */
const ways = {
  useMachine() {
    const [, dispatch, , { ready, cluster }] = useMachine(name, list);
    return { ready, cluster, means: dispatch, write: (text) => record(text, dispatch(text)) };
  },
  useCluster() {
    const [, cluster, , { ready }] = useCluster(`${name}/`);
    return { ready, cluster, means: cluster, write: (text) => record(text, cluster.put(`${name}/${text}`, "")) };
  },
};

async function contentOf(member) {
  const machine = member.machine(name, list),
    actions = (await machine.dispatch("")).filter(Boolean),
    keys = Object.keys(await member.entries()).filter((key) => key.startsWith(`${name}/`));
  machine.close();
  return [...actions, ...keys.map((key) => key.slice(name.length + 1))].sort();
}

/** Waits for the page to work in the own room. It returns both rooms' content, and the writes that failed. */
async function outcome() {
  await until(() => expect(hook.ready && hook.cluster.state().id).toBe(own.state().id));
  const failed = (await Promise.all(writes)).filter((text) => text.includes(":"));
  return { friend: await contentOf(friend), own: await contentOf(own), failed };
}

const push = (to) => history.pushState(null, "", to);
const routers = {
  "renders at once"(to, setAddress) {
    push(to);
    flushSync(() => setAddress(to));
  },
  "renders in a transition, like react-router"(to, setAddress) {
    push(to);
    startTransition(() => setAddress(to));
  },
  "changes the address in its commit, like Next.js": (to, setAddress) => startTransition(() => setAddress(to)),
};

const Route = createContext();

/** Its children are created elsewhere, so a navigation renders only the components that use Route. */
function Router({ navigate, children }) {
  const [address, setAddress] = useState(location.pathname + location.hash);
  go = (to) => navigate(to, setAddress);
  return (
    <Route value={address}>
      <History address={address} />
      {children}
    </Route>
  );
}

function History({ address }) {
  useInsertionEffect(() => {
    if (address !== location.pathname + location.search + location.hash) push(address);
  }, [address]);
}

const Outlet = ({ pages }) => pages[/\w+/.exec(useContext(Route))[0]];

/** Mounts its children once the page has joined, and keeps them. */
function AfterJoin({ children }) {
  const { cluster } = useRoom(),
    [isShown, setShown] = useState(false);
  if (cluster && !isShown) setShown(true);
  return isShown && children;
}

describe.each(Object.keys(routers))("a router that %s", (router) => {
  describe.each(Object.keys(ways))("with %s", (way) => {
    const useList = ways[way];

    function Layout({ children }) {
      hook = useList();
      return children;
    }

    /** Shows the old page in the friend's room. */
    async function show(pages, { Mode = Fragment, Around = Fragment } = {}) {
      root.render(
        <Mode>
          <Router navigate={routers[router]}>
            <RoomProvider invitation>
              <Layout>
                <Around>
                  <Outlet pages={pages} />
                </Around>
              </Layout>
            </RoomProvider>
          </Router>
        </Mode>,
      );
      await until(() => expect(hook?.ready).toBe(true));
    }

    function AddOnce({ useAnEffect = useEffect }) {
      const { ready, write } = useList(),
        isDone = useRef(false);
      useAnEffect(() => {
        if (ready && !isDone.current) write("present");
        isDone.current ||= ready;
      });
    }

    function Seat({ label, from, useAnEffect = useEffect }) {
      const { means, write } = from;
      useAnEffect(() => {
        if (!means) return undefined;
        write(`${label} sits`);
        return () => write(`${label} stands`);
      }, [means]);
    }
    const OwnSeat = (props) => <Seat {...props} from={useList()} />;

    test.each([
      ["an effect", useEffect, Fragment],
      ["a layout effect", useLayoutEffect, Fragment],
      ["an effect in strict mode", useEffect, StrictMode],
    ])("%s of the new page writes to the new room", async (_, useAnEffect, Mode) => {
      await show({ new: <AddOnce useAnEffect={useAnEffect} /> }, { Mode });
      go(`/new${fragmentOf(own)}`);
      expect(await outcome()).toEqual({ friend: [], own: ["present"], failed: [] });
    });

    test.each([
      ["effects", useEffect],
      ["layout effects", useLayoutEffect],
    ])("each page's %s and cleanups write to its own room", async (_, useAnEffect) => {
      const seat = (label) => <OwnSeat key={label} label={label} useAnEffect={useAnEffect} />;
      await show({ old: seat("old"), new: seat("new") });
      go(`/new${fragmentOf(own)}`);
      const result = await outcome();
      expect(result).toMatchObject({ friend: ["old sits", "old stands"], failed: [] });
      // A new cluster object makes the effect run again, but dispatch stays the same.
      expect(result.own.filter((text) => way === "useMachine" || text !== "new stands")).toEqual(["new sits"]);
    });

    test.each([
      ["effects", useEffect],
      ["layout effects", useLayoutEffect],
    ])("the %s of a page that stays move to the new room", async (_, useAnEffect) => {
      await show({ old: <OwnSeat label="old" useAnEffect={useAnEffect} /> });
      go(`/old${fragmentOf(own)}`);
      expect(await outcome()).toEqual({ friend: ["old sits", "old stands"], own: ["old sits"], failed: [] });
    });

    test("a new page that calls its cluster while it renders writes to the new room", async () => {
      function Page() {
        const { cluster, means, write } = useList(),
          isDone = useRef(false);
        cluster?.get("title").catch(() => {});
        useEffect(() => {
          if (means && !isDone.current) write("present");
          isDone.current ||= means !== undefined;
        });
      }
      await show({ new: <Page /> });
      go(`/new${fragmentOf(own)}`);
      expect(await outcome()).toEqual({ friend: [], own: ["present"], failed: [] });
    });

    test("a refused write does not stop the old page's cleanup", async () => {
      let page;
      const Page = () => <Seat label="old" from={(page = useList())} />;
      await show({ old: <Page /> });
      const { write } = page;
      push(`/new${fragmentOf(own)}`);
      write("hasty");
      go(`/new${fragmentOf(own)}`);
      expect(await outcome()).toMatchObject({ friend: ["old sits", "old stands"], failed: ["hasty: stopped"] });
    });

    test("a new page that writes through the layout's hook does not reach the old room", async () => {
      const Shared = createContext(),
        Around = ({ children }) => <Shared value={useList()}>{children}</Shared>,
        Page = () => <Seat label="new" from={useContext(Shared)} />;
      await show({ new: <Page /> }, { Around });
      go(`/new${fragmentOf(own)}`);
      expect(await outcome()).toMatchObject({ friend: [], own: ["new sits"] });
    });

    describe.each([
      ["before", "effects", Fragment, useEffect],
      ["before", "layout effects", Fragment, useLayoutEffect],
      ["after", "effects", AfterJoin, useEffect],
      ["after", "layout effects", AfterJoin, useLayoutEffect],
    ])("if a layout mounts with the old page %s the join, in %s", (_when, _effects, Mount, useAnEffect) => {
      const Shared = createContext(),
        Share = ({ children }) => <Shared value={useList()}>{children}</Shared>;
      const Around = ({ children }) => (
        <Mount>
          <Share>{children}</Share>
        </Mount>
      );

      async function leaveFor(page) {
        await show({ old: <OwnSeat label="old" useAnEffect={useAnEffect} />, new: page }, { Around });
        await until(() => expect(writes).toHaveLength(1));
        go(`/new${fragmentOf(own)}`);
        return outcome();
      }

      test("a new page that writes through the layout's hook does not reach the old room", async () => {
        const Page = () => <Seat label="new" from={useContext(Shared)} useAnEffect={useAnEffect} />,
          result = await leaveFor(<Page />);
        expect([result.friend.filter((text) => text.startsWith("new")), result.own]).toEqual([[], ["new sits"]]);
      });

      test("the old page's cleanup writes to the old room", async () => {
        expect(await leaveFor(null)).toEqual({ friend: ["old sits", "old stands"], own: [], failed: [] });
      });
    });

    test("hooks that mount together and leave together write their cleanups to the old room", async () => {
      const seats = ["first", "second"].map((label) => <OwnSeat key={label} label={label} />);
      await show({ old: seats }, { Around: AfterJoin });
      await until(() => expect(writes).toHaveLength(2));
      go(`/new${fragmentOf(own)}`);
      const friendsList = ["first sits", "first stands", "second sits", "second stands"];
      expect(await outcome()).toEqual({ friend: friendsList, own: [], failed: [] });
    });

    test("a page with a provider of its own writes to the new room", async () => {
      const page = (key, child) => (
        <RoomProvider key={key} invitation>
          <Layout>{child}</Layout>
        </RoomProvider>
      );
      const pages = { old: page("old", <OwnSeat label="old" />), new: page("new", <AddOnce />) };
      root.render(
        <Router navigate={routers[router]}>
          <Outlet pages={pages} />
        </Router>,
      );
      await until(() => expect(hook?.ready).toBe(true));
      go(`/new${fragmentOf(own)}`);
      expect(await outcome()).toEqual({ friend: ["old sits", "old stands"], own: ["present"], failed: [] });
    });

    test("no render is ready in another room than the address names", async () => {
      const wrong = [];
      function Page() {
        const { ready, cluster } = useList();
        useContext(Route);
        if (ready && fragmentOf(cluster) !== location.hash) wrong.push(location.href);
      }
      await show({ old: <Page key="old" />, new: <Page key="new" /> });
      go(`/new${fragmentOf(own)}`);
      await outcome();
      expect(wrong).toEqual([]);
    });

    test("a link without an invitation and another fragment change no room", async () => {
      await show({ old: <OwnSeat label="old" /> });
      const { means } = hook;
      for (const to of ["/old?page=2", "/old#rules"]) {
        go(to);
        await until(() => expect(location.href).toContain(to));
        hook.write(to);
      }
      expect([hook.means, location.hash]).toEqual([means, "#rules"]);
      await Promise.all(writes);
      expect(await contentOf(friend)).toEqual(["/old#rules", "/old?page=2", "old sits"]);
    });
  });

  test.each([
    ["has already called", (cluster) => cluster.get("title").catch(() => {})],
    ["has not yet called", () => {}],
  ])("a suspended part of the old page that %s its cluster does not write to the new room", async (_, begin) => {
    const never = new Promise(() => {});
    let jobsCluster, addPart;
    function Job() {
      const { cluster } = useRoom();
      if (!jobsCluster) begin((jobsCluster = cluster));
      use(never);
    }
    function Old() {
      const [part, setPart] = useState();
      [hook, addPart] = [ways.useCluster(), setPart];
      return <Suspense>{part}</Suspense>;
    }
    const New = () => void (hook = ways.useCluster());
    root.render(
      <Router navigate={routers[router]}>
        <RoomProvider invitation>
          <Outlet pages={{ old: <Old />, new: <New /> }} />
        </RoomProvider>
      </Router>,
    );
    await until(() => expect(hook?.ready).toBe(true));
    addPart(<Job />);
    await until(() => expect(jobsCluster).toBeDefined());
    go(`/new${fragmentOf(own)}`);
    await outcome();
    record("job", jobsCluster.put(`${name}/job`, ""));
    expect(await outcome()).toEqual({ friend: [], own: [], failed: ["job: stopped"] });
  });
});

describe.each(Object.keys(ways))("%s", (way) => {
  function Page() {
    hook = ways[way]();
  }
  beforeEach(async () => {
    root.render(
      <RoomProvider invitation>
        <Page />
      </RoomProvider>,
    );
    await until(() => expect(hook?.ready).toBe(true));
  });

  test("refuses a write from a render of the previous room", async () => {
    const { write } = hook;
    write("before");
    push(`/new${fragmentOf(own)}`);
    write("at once");
    await outcome();
    write("later");
    expect(await outcome()).toEqual({ friend: ["before"], own: [], failed: ["at once: stopped", "later: stopped"] });
  });

  test("refuses the actions of a machine from the previous room's cluster", async () => {
    const machine = hook.cluster.machine(name, list);
    await machine.dispatch("before");
    push(`/new${fragmentOf(own)}`);
    record("after", machine.dispatch("after"));
    expect(await outcome()).toEqual({ friend: ["before"], own: [], failed: ["after: stopped"] });
    machine.close();
  });

  test("does not return to a room that a router has copied with the history's state", async () => {
    location.hash = "rules";
    await until(() => expect(history.state).not.toBe(null));
    history.pushState(history.state, "", `/new${fragmentOf(own)}`);
    await outcome();
    history.pushState(history.state, "", "/plain");
    await until(() => expect(location.hash).toBe(fragmentOf(own)));
  });

  test("loses no write to newLink()", async () => {
    const { means, write, cluster } = hook,
      before = location.hash,
      rotated = cluster.newLink();
    write("during");
    await rotated;
    await until(() => expect(location.hash).not.toBe(before));
    history.replaceState(null, "", before); // as a router does that still has the old address
    write("after");
    await until(() => expect(location.hash).toBe(fragmentOf(friend)));
    await Promise.all(writes);
    expect([await contentOf(friend), hook.means]).toEqual([["after", "during"], means]);
  });
});

test("a router learns of an invitation that the user opens", async () => {
  const Page = () => void (hook = ways.useMachine());
  root.render(
    <RoomProvider invitation>
      <Page />
    </RoomProvider>,
  );
  await until(() => expect(hook?.ready).toBe(true));
  const replaceState = vi.spyOn(history, "replaceState");
  location.hash = fragmentOf(own);
  await until(() => expect(replaceState).toHaveBeenCalledWith(history.state, "", location.href));
  replaceState.mockRestore();
});

test.each([{}, { key: undefined }])("join() may look up the key only if the options lack it: %o", async (rest) => {
  const Page = () => void (hook = ways.useMachine());
  root.render(
    <RoomProvider options={{ room: own.state().room.name, ...rest }}>
      <Page />
    </RoomProvider>,
  );
  await until(() => expect(hook?.ready).toBe(true));
  expect("key" in join.mock.lastCall[0]).toBe("key" in rest);
});
