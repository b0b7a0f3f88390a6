// Decides which room <RoomProvider invitation> opens at an address without an invitation.
//
//   the user reloads, goes back, or follows a link   the tab's room, from sessionStorage
//   the user opens a link in a new tab               the room of the click that opened it, from localStorage
//   anything else, such as a bookmark                the browser's own room
//
// A wrong guess would show the user's writes to other people, so a page inherits a room only if it can tell that it was
// reached from that room, in the same application. No decision relies on a page's cleanup, because a crash skips that.
//
// A room is the fields of its invitation, or "" for the browser's own. Addresses have no fragment, like a referrer.

import type { Options } from "../api";
import { applicationMarks, isSameApplication } from "../application";
import { keysOf } from "../room-keys";
import { forget, remember, rememberedAs, rememberedInTab, rememberInTab } from "../../platform/web-storage";

/** The parts of the Navigation API that this file uses. Older browsers lack it. */
interface Navigation extends EventTarget {
  currentEntry: HistoryEntry | null;
  activation?: { from: HistoryEntry | null } | null;
  entries(): HistoryEntry[];
}
type HistoryEntry = { key: string; index: number; url: string | null };
type NavigateEvent = Event & { destination: { url: string; key: string; sameDocument: boolean } };

/** A page, and its room. */
interface Place {
  room: string;
  address: string;
  /** The marks of application.ts. The records of an older page have none. */
  application?: string;
}

/** The tab's last page that had a room. */
interface Visit extends Place {
  /** Set if a link, Back or Forward led away from it. The browser does not report typed addresses and bookmarks. */
  exit?: Exit | undefined;
}

/** The keys are those of history entries. `toKey` is empty unless that entry existed already. */
interface Exit {
  fromKey: string | undefined;
  to: string;
  toKey: string;
}

interface Click extends Place {
  /** In milliseconds since 1970. */
  at: number;
}

/** How long after a click a new tab may begin to load, in milliseconds. The user may be reading a context menu. */
const clickLifetime = 30_000;
/** Browsers round their clocks, so a click may seem this many milliseconds later than the load that it began. */
const clockTolerance = 100;
const maxClicks = 20;

const withoutFragment = (url: string): string => url.split("#")[0]!;
const navigationAPI = () => (globalThis as { navigation?: Navigation }).navigation;

/** Describes how this document was loaded. A router may have changed its address since. */
function thisLoad(): { address: string; isReturn: boolean } {
  const [timing] = (performance.getEntriesByType?.("navigation") ?? []) as PerformanceNavigationTiming[];
  return {
    address: withoutFragment(timing?.name ?? location.href),
    isReturn: timing?.type === "reload" || timing?.type === "back_forward",
  };
}

/** Reports whether this document continues a visit in the same tab. */
function continues({ address, exit }: Visit): boolean {
  const load = thisLoad();
  if (load.isReturn) return load.address === address || load.address === exit?.to;
  return document.referrer === address || (exit !== undefined && followsExit(exit, load.address));
}

/** Recognizes the links that a referrer does not show. */
function followsExit({ fromKey, to, toKey }: Exit, address: string): boolean {
  const navigation = navigationAPI(),
    previous = navigation?.activation?.from;
  if (!previous) return false;
  // A link with rel="noreferrer", or of a site that sends no referrers.
  if (previous.key === fromKey && address === to) return true;
  // A link on a page without a provider. That page must be the one that the exit led to, and not a later bookmark.
  if (document.referrer !== to) return false;
  const entries = navigation.entries();
  for (let index = previous.index; index >= 0; index--) {
    const entry = entries[index],
      before = entries[index - 1];
    if (entry?.key === toKey || before?.key === fromKey) return true;
    if (!isAnchorJump(before?.url, entry?.url)) break;
  }
  return false;
}

/** Reports whether going from one URL to another adds a history entry to the same document, as a link to #faq does. */
function isAnchorJump(from: string | null | undefined, to: string | null | undefined): boolean {
  if (!from || !to) return false;
  return to.includes("#") && withoutFragment(to) === withoutFragment(from);
}

const all = new Map<string, TabRoom>();

/** Returns the document's TabRoom for the storage of join(). It outlives providers, which a router may unmount. */
export function tabRoom(options: Options = {}): TabRoom {
  const { storage = "tabraft" } = options;
  if (!all.has(storage)) all.set(storage, new TabRoom(storage, options));
  return all.get(storage)!;
}

export class TabRoom {
  #keys: ReturnType<typeof keysOf>;
  /** undefined until a provider of this document has chosen a room. */
  #room: string | undefined;

  constructor(
    storage: string,
    private options: Options,
  ) {
    this.#keys = keysOf(storage);
  }

  /** Returns the room for an address without an invitation. It changes nothing, so rendering may call it. */
  inherited(): string {
    const visit = this.#visit();
    if (this.#room !== undefined) return visit ? this.#room : "";
    const from = visit && continues(visit) ? visit : this.#clickOfOpener();
    return from && this.#isOfThisApplication(from) ? from.room : "";
  }

  #isOfThisApplication({ application }: Place): boolean {
    return application === undefined || isSameApplication(application, applicationMarks(this.options));
  }

  #place(url: string): Place {
    return { room: this.#room!, address: withoutFragment(url), application: applicationMarks(this.options) };
  }

  /** Makes a room the tab's room. */
  enter(room: string): void {
    if (this.#room === undefined) {
      forget(this.#keys.obsolete);
      this.#listen();
    }
    this.#room = room;
    this.#store(location.href);
  }

  #listen(): void {
    const navigation = navigationAPI();
    // The visit is gone after deleteRoom() or join() of a new room, and must stay so.
    const whileInRoom =
      <E extends Event>(listener: (event: E) => void) =>
      (event: Event) =>
        this.#visit() && listener(event as E);
    const onNavigate = ({ destination: { url, key, sameDocument } }: NavigateEvent) => {
      const exit = { fromKey: navigation?.currentEntry?.key, to: withoutFragment(url), toKey: key };
      if (sameDocument) this.#store(url);
      else this.#store(location.href, exit);
    };
    const onPageHide = () => this.#store(location.href); // a router may have changed the address
    if (navigation) navigation.addEventListener("navigate", whileInRoom(onNavigate));
    else addEventListener("pagehide", whileInRoom(onPageHide));
    addEventListener("pageshow", ({ persisted }) => persisted && this.#store(location.href));
    // pointerdown also precedes a middle click and a long press. The other two cover the keyboard.
    const onClick = whileInRoom(() => this.#storeClick());
    for (const event of ["pointerdown", "click", "contextmenu"]) addEventListener(event, onClick, { capture: true });
  }

  #visit(): Visit | undefined {
    try {
      return JSON.parse(rememberedInTab()[this.#keys.tab]!) as Visit;
    } catch {
      return undefined; // there is none
    }
  }

  #store(url: string, exit?: Exit): void {
    const visit: Visit = { ...this.#place(url), exit };
    rememberInTab(this.#keys.tab, JSON.stringify(visit));
  }

  /** Returns the clicks in all tabs that could have opened a tab at a given time or later, the latest last. */
  #clicksFor(time: number): Click[] {
    const clicks = Object.values(rememberedAs<Click[]>(this.#keys.clicks, []));
    return clicks.filter((click) => click?.at > time - clickLifetime);
  }

  #storeClick(): void {
    const click: Click = { ...this.#place(location.href), at: Date.now() };
    remember(this.#keys.clicks, JSON.stringify([...this.#clicksFor(click.at), click].slice(-maxClicks)));
  }

  /** A referrer cannot tell two tabs at one address apart, but the last click before this load began can. */
  #clickOfOpener(): Click | undefined {
    if (thisLoad().isReturn) return undefined;
    const began = Date.now() - performance.now();
    const click = this.#clicksFor(began)
      .filter(({ at }) => at <= began + clockTolerance)
      .at(-1);
    return click?.address === document.referrer ? click : undefined;
  }
}
