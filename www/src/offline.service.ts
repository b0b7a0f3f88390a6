// The site's service worker, which lets the first page, the lessons, the lab and the manual reload without a network.
// It is at the site's root because its location determines its scope.
//
// The worker precaches nothing. A page asks to be stored once it has finished loading (ui/offline.ts).
//
// Files of different versions never mix. A page names all its files in its HTML, including the Workers and programs
// that it loads later, and each name contains a content hash. The HTML is stored last, so a stored page is always
// complete. Files are deleted only when no stored page needs them and no other window is open.

import type { StoreRequest } from "./ui/offline";

interface ExtendableEvent extends Event {
  waitUntil(work: Promise<unknown>): void;
}
interface Events {
  install: ExtendableEvent;
  activate: ExtendableEvent;
  message: ExtendableEvent & { data: StoreRequest };
  fetch: { request: Request; respondWith(response: Promise<Response>): void };
}
const worker = globalThis as unknown as {
  addEventListener<K extends keyof Events>(type: K, listener: (event: Events[K]) => void): void;
  skipWaiting(): Promise<void>;
  clients: {
    claim(): Promise<void>;
    matchAll(options: { includeUncontrolled: boolean }): Promise<{ frameType: string }[]>;
  };
};

const root = new URL("./", location.href).href;
/** The name includes the root URL, because one origin can host several copies of the site. */
const cacheName = `tabraft ${root}`;
const sandboxFrame = "lab/frame/";
/** How long to wait for the network before serving the stored page. Wi-Fi without an uplink drops packets silently. */
const networkTimeoutMs = 1500;

const searchIndex = "docs/search.json";

/**
 * Maps each page that can be stored to the documents that it shows in frames or as help. The manual's pages can be
 * stored too: see companionsOf.
 */
const pages = new Map([
  ["", []],
  ["learn/", []],
  ["lab/", [sandboxFrame, "embed/", searchIndex, "docs/labs/start/"]],
  ["lab/bugs/", []],
  ["lab/exam/", []],
]);
/**
 * Matches the site's folders. Offline, a request for a page in these folders that is not stored gets an explanation.
 */
const folders = /^(class|docs|embed|join|lab|learn)\//;

let storing: Promise<unknown> = Promise.resolve();

worker.addEventListener("install", (event) => event.waitUntil(worker.skipWaiting()));
worker.addEventListener("activate", (event) => event.waitUntil(worker.clients.claim()));
worker.addEventListener("message", (event) => {
  // After a failure (no network, no space, a deployment in progress) the previous version remains stored.
  storing = storing.then(() => store(event.data)).catch(() => {});
  event.waitUntil(storing);
  // A page that was still loading during the activation has not been claimed. Before the activation, this call fails.
  event.waitUntil(worker.clients.claim().catch(() => {}));
});
worker.addEventListener("fetch", (event) => {
  const { request } = event,
    path = pathOf(request.url);
  if (request.method !== "GET" || path === undefined) return;
  if (path.startsWith("assets/")) event.respondWith(cacheFirst(request, path));
  else if (path === searchIndex) event.respondWith(networkFirst(request, path));
  else if (request.mode === "navigate" && (path === "" || folders.test(path))) {
    const load = path === sandboxFrame && request.url.endsWith("?offline") ? cacheFirst : networkFirst;
    event.respondWith(load(request, path).catch(notStored));
  }
});

/** Returns the documents that are stored with a page, or undefined if the page cannot be stored. */
function companionsOf(path: string): string[] | undefined {
  return /^docs\/(.*\/)?$/.test(path) ? [searchIndex] : pages.get(path);
}

/** Returns a page that says that the network is needed, and lists the pages that work offline. */
async function notStored(): Promise<Response> {
  const names = { "": "Real tabs", "learn/": "Learn", "lab/": "Lab" };
  let links = "";
  for (const [path, name] of Object.entries(names))
    if (await lookUp(path)) links += `<li><a href="${root + path}">${name}</a>`;
  const html = `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark"><title>No connection · tabraft</title>
<style>body { max-width: 34rem; margin: 3rem auto; padding: 0 1rem; font: 1.1rem/1.7 system-ui, sans-serif }</style>
<main><h1>This page needs the network</h1><p>It is not stored in this browser, and the server does not answer.
Reload when you are connected again.${links && ` These pages work offline:<ul>${links}</ul>`}</main>`;
  return new Response(html, { status: 503, headers: { "Content-Type": "text/html; charset=utf-8" } });
}

/** Returns a URL's path below the site's root, or undefined if this worker does not handle the URL: it is outside the
 * site, or it is the lab of `tabraft lab serve`, which is useless without its server. */
function pathOf(url: string): string | undefined {
  if (!url.startsWith(root) || new URL(url).search === "?folder") return undefined;
  return url.slice(root.length).replace(/(index\.html)?([?#].*)?$/, "");
}

function lookUp(path: string): Promise<Response | undefined> {
  return caches.match(root + path, { cacheName, ignoreVary: true }).catch(() => undefined);
}

async function cacheFirst(request: Request, path: string): Promise<Response> {
  return (await lookUp(path)) ?? fetch(request);
}

async function networkFirst(request: Request, path: string): Promise<Response> {
  const fetched = fetch(request),
    stored = await lookUp(path);
  if (!stored) return fetched;
  const complete = fetched.then(async (response) => {
    await response.clone().arrayBuffer(); // the network can also go silent after the headers
    return response.status >= 500 ? stored : response; // a proxy answers 502 for a stopped server
  });
  const timeout = new Promise<Response>((resolve) => setTimeout(resolve, networkTimeoutMs, stored));
  return Promise.race([complete.catch(() => stored), timeout]);
}

/** Returns the paths of the files that a page needs. Link previews and prefetches for other pages do not count. */
function assetsOf(html: string): string[] {
  return html.replace(/<meta (name="ahead"|property="og:image")[^>]*>/g, "").match(/assets\/[\w.-]+/g) ?? [];
}

/** Stores the server's current version of a page. */
async function store({ page, head }: StoreRequest): Promise<void> {
  const path = pathOf(page) ?? "?",
    companions = companionsOf(path);
  if (!companions) return;
  const cache = await caches.open(cacheName);
  const documents = await Promise.all([...companions, path].map(fetchPage));
  for (const asset of new Set(documents.flatMap(({ path, html }) => (path === searchIndex ? [] : assetsOf(html))))) {
    if (await lookUp(asset)) continue;
    const response = await fetch(root + asset);
    // Hosts of single-page applications answer with HTML for a missing file.
    if (!response.ok || response.headers.get("Content-Type")?.startsWith("text/html")) return;
    await cache.put(root + asset, response);
  }
  for (const { path, html, headers } of documents)
    await cache.put(
      root + path,
      new Response(html.replace(/(?<=^<!doctype html>\s*<html) /i, " data-offline "), { headers }),
    );
  await prune(cache, assetsOf(head));
}

async function fetchPage(path: string): Promise<{ path: string; html: string; headers: Headers }> {
  const response = await fetch(root + path, { cache: "no-cache" }),
    html = await response.text(),
    headers = new Headers(response.headers);
  // The response may also be a login page, or the placeholder that `make run` serves while it builds.
  const marks: Record<string, string> = { [sandboxFrame]: "<script>", [searchIndex]: '[{"page":' };
  const isOurs = html.includes(marks[path] ?? '<meta name="tabraft-root"');
  if (!response.ok || response.redirected || !isOurs || html.includes("assets/waiting-"))
    throw new Error(`${root}${path} is not available`);
  headers.delete("Content-Encoding");
  headers.delete("Content-Length");
  // In the stored frame, this header takes the place of the iframe's sandbox attribute: see sandboxAttributes.
  if (path === sandboxFrame) headers.append("Content-Security-Policy", "sandbox allow-scripts");
  return { path, html, headers };
}

/** Deletes the files that neither a stored page nor the open one needs. */
async function prune(cache: Cache, inUse: string[]): Promise<void> {
  const windows = await worker.clients.matchAll({ includeUncontrolled: true });
  // Another window may still be running an older version, and need its files.
  if (windows.filter(({ frameType }) => frameType !== "nested").length > 1) return;
  const paths = (await cache.keys()).map(({ url }) => url.slice(root.length));
  const documents = paths.filter((path) => !path.startsWith("assets/"));
  const needed = new Set([...documents, ...inUse]);
  for (const path of documents)
    for (const asset of assetsOf((await (await lookUp(path))?.text()) ?? "")) needed.add(asset);
  for (const path of paths) if (!needed.has(path)) await cache.delete(root + path, { ignoreVary: true });
}
