// The three kinds of resources behind the hooks.

import { join, type Definition, type Machine, type MachineStatus, type Options, type Tabraft } from "tabraft";
import { Log, type Snapshot } from "../machine/log";
import { checkDefinition } from "../machine/rules";
import { Replacements, roomStatus, stoppedStatus, type RoomStatus } from "../status";
import type { Handle, Source } from "./resources";

const clusterIDs = new WeakMap<Tabraft, number>();
let lastClusterID = 0;

export function idOf(cluster: Tabraft): number {
  if (!clusterIDs.has(cluster)) clusterIDs.set(cluster, ++lastClusterID);
  return clusterIDs.get(cluster)!;
}

type RoomView = { cluster: Tabraft; status: RoomStatus; link: string; error: Error };
export type RoomSource = Source<RoomView, RoomHandle>;
type RoomHandle = Handle & { joined: Promise<Tabraft>; cluster?: Tabraft };

export const roomSource = (key: string, options: Options, given: Tabraft | undefined): RoomSource => ({
  key,
  // Leave within this task, so that a join() in the same task can pass other options for the room.
  defer: (close) => queueMicrotask(close),
  open(show) {
    let ends: (() => void)[] = [],
      shown = { status: roomStatus(undefined), link: "" };
    const stopped = (why?: Error) => ({ ...shown.status, ...stoppedStatus(why) });
    const follow = (cluster: Tabraft) => {
      handle.cluster = cluster;
      const replacements = new Replacements();
      const update = () => {
        const state = cluster.state();
        replacements.update(state);
        const next = { status: roomStatus(state, replacements.last), link: state.room.link || shown.link };
        if (JSON.stringify(next) !== JSON.stringify(shown)) show({ cluster, ...(shown = next) });
      };
      ends = [cluster.on("state", update), cluster.on("end", () => show({ status: stopped() }))];
      update();
    };
    const leave = async (cluster: Tabraft) => {
      for (const end of ends) end();
      if (!given) await cluster.leave();
    };
    const joined = given ? Promise.resolve(given) : join(options);
    joined.then(follow, (error: Error) => {
      console.error(error); // for the developer, because the page shows its users only `reason`
      show({ error, status: stopped(error) });
    });
    const handle: RoomHandle = { joined, close: () => void joined.then(leave).catch(() => {}) };
    return handle;
  },
});

type WatchView = { items: Record<string, string>; isStale: boolean };

export const watchSource = (cluster: Tabraft, prefix: string): Source<WatchView> => ({
  key: JSON.stringify(["watch", idOf(cluster), prefix]),
  defer: (close) => queueMicrotask(close),
  open: (show) => ({ close: cluster.watch(prefix, (items, _, isStale) => show({ items, isStale })) }),
});

interface MachineView<S> {
  state: S;
  status: Partial<MachineStatus>;
  error: Error | undefined;
  /** Once it has been called, each change of the expected state brings a new function, and so causes a render. */
  readExpected: () => S;
}
type MachineSource<S, A> = Source<MachineView<S>, SharedMachine<S, A>> & { definition: Definition<S, A> };

export const machineSource = <S, A>(
  cluster: Tabraft,
  name: string,
  definition: Definition<S, A>,
): MachineSource<S, A> => ({
  key: JSON.stringify(["machine", idOf(cluster), name, definition.version ?? 1]),
  definition,
  // A timer leaves time for an action that the last component dispatched in its effect cleanup.
  defer: (close) => setTimeout(close),
  open: (show) => new SharedMachine(cluster, name, definition, show),
});

/** The replica that components share. After the machine was deleted, it starts over once the machine exists again. */
class SharedMachine<S, A> implements Handle {
  dispatch!: Machine<S, A>["dispatch"];
  #machine: Machine<S, A> | undefined;
  /** Set while the machine is deleted. */
  #stopWaiting: (() => void) | undefined;

  constructor(
    private cluster: Tabraft,
    private name: string,
    private definition: Definition<S, A>,
    private show: (news: Partial<MachineView<S>>) => void,
  ) {
    this.#start();
  }

  adopt({ definition }: MachineSource<S, A>): void {
    this.definition = definition;
    if (this.#stopWaiting) this.#start();
  }

  close(): void {
    this.#machine?.close();
    this.#stopWaiting?.();
    this.#stopWaiting = undefined;
  }

  #start(): void {
    this.close();
    try {
      const machine = (this.#machine = this.cluster.machine(this.name, this.#liveDefinition()));
      this.dispatch = machine.dispatch;
      let first: Partial<MachineView<S>> | undefined = { readExpected: this.#expectedOf(machine) };
      // The status may report `ready` before the subscriber gets the first state, so the state is passed along with it.
      machine.onStatus((status) => {
        this.show({ status, error: machine.error, ...(status.ready && { state: machine.state }), ...first });
        first = undefined;
      });
      machine.subscribe(
        (state) => this.show({ state }),
        (error) => this.#failed(error),
      );
    } catch (thrown) {
      const error = thrown as Error;
      console.error(error);
      this.dispatch = () => Promise.reject(error);
      this.show({ error, status: stoppedStatus(error) });
    }
  }

  /** Returns the first MachineView.readExpected. Components that never call it pay nothing for it. */
  #expectedOf(machine: Machine<S, A>): () => S {
    let isFollowed = false;
    return () => {
      if (!isFollowed) machine.onExpected((expected) => this.show({ readExpected: () => expected }));
      isFollowed = true;
      return machine.expected;
    };
  }

  /** The machine calls the functions of the component that mounted last, so that a hot reload takes effect. */
  #liveDefinition(): Definition<S, A> {
    const { initial, version, migrate } = this.definition;
    const calls = (["reduce", "onArrive", "onDepart"] as const).map((call) => {
      const first = this.definition[call];
      const latest = (...args: unknown[]): unknown => Reflect.apply(this.definition[call] ?? first!, undefined, args);
      return [call, typeof first === "function" ? latest : first];
    });
    checkDefinition(this.name, this.definition);
    return { initial, version, migrate, ...Object.fromEntries(calls) } as Definition<S, A>;
  }

  #failed(error: Error & { code?: string }): void {
    this.show({ error });
    if (error.code !== "stopped") {
      console.error(error, "cluster:", this.cluster); // the message may advise a call
      return;
    }
    const { head } = new Log(this.name);
    this.#stopWaiting = this.cluster.watch(head, ({ [head]: text }) => {
      if (text && !(JSON.parse(text) as Snapshot).deleted) this.#start();
    });
  }
}
