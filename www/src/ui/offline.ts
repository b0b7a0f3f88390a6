// The page's side of offline support; see offline.service.ts. Browsers allow service workers only on https and on
// localhost.

import { at } from "./site";
import { meta } from "../platform/meta";

/** A request to the service worker to store a page. `head` is the HTML that names the files of the running version. */
export interface StoreRequest {
  page: string;
  head: string;
}

/**
 * Nothing is stored if the origin has fewer free bytes than this, because Raft logs and students' work need the space
 * more.
 */
const minFreeBytes = 300e6;

/**
 * Asks the service worker to store this page and its files for offline use. Call it when the page has finished loading.
 */
export async function storeForOffline(): Promise<void> {
  try {
    const { quota = Infinity, usage = 0 } = (await navigator.storage.estimate?.()) ?? {};
    if (quota - usage < minFreeBytes) return;
    const script = meta("service-worker");
    const { installing, waiting, active } = await navigator.serviceWorker.register(script);
    const request: StoreRequest = { page: location.href, head: document.head.innerHTML };
    (installing ?? waiting ?? active)?.postMessage(request);
    if (location.href.startsWith(at("learn/"))) await removeLearnWorker();
  } catch {
    // The browser forbids service workers, or there is no network. The page still works without offline support.
  }
}

/** Removes the worker and the cache that earlier releases had for /learn/. Its narrower scope would take precedence. */
async function removeLearnWorker(): Promise<void> {
  const nearest = await navigator.serviceWorker.getRegistration();
  if (nearest?.scope === at("learn/")) await nearest.unregister();
  await caches.delete("tabraft-learn");
}

/** Returns the attributes of the iframe in which the lab runs untrusted code.
 *
 * A frame with the sandbox attribute bypasses service workers, so it cannot load offline. A stored page therefore omits
 * the attribute, and its stored frame has the equivalent response header. The frame does nothing unless its origin is
 * opaque. Online, the query makes the URL specific to this version, so that no HTTP cache supplies an older frame. */
export function sandboxAttributes(): Record<string, string> {
  if (document.documentElement.hasAttribute("data-offline")) return { src: at("lab/frame/?offline") };
  const version = document.querySelector<HTMLScriptElement>("script[src]")?.src.replace(/.*\//, "");
  return { sandbox: "allow-scripts", src: at(`lab/frame/?${version}`) };
}
