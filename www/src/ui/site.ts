// The site's URLs, from head.html. The site may be at the root of a host or below a path, and may be static.

import { meta } from "../platform/meta";

/** Returns the address of a page of this site: at("lab/status"), or at("") for the front page. */
export function at(path: string): string {
  return new URL(meta("tabraft-root") + path, location.href).href;
}

/**
 * Redirects to /embed/ if this page is in a frame, to prevent clickjacking. `tabraft serve` forbids framing with a
 * header, but static hosts do not send that header.
 */
export function leaveFrames(): void {
  if (window.top !== window.self) location.replace(at("embed/"));
}

/** Returns the address of the signaling server's WebSocket, or of an MQTT broker, or "" if the site has none. */
export function signalAddress(): string {
  const address = meta("tabraft-signal");
  return address && new URL(address, location.href).href.replace(/^http/, "ws");
}

/** Returns variants of a link that other devices can open. A page on localhost asks its server for the machine's
 * network addresses, of which there may be none. */
export async function shareableLinks(link: URL): Promise<string[]> {
  if (!/^(localhost|127\..*|\[::1\])$/.test(link.hostname)) return [link.href];
  try {
    const answer = await fetch(at("addresses"));
    const addresses = answer.ok ? ((await answer.json()) as string[]) : [];
    return addresses.map((address) => new URL(link.pathname + link.hash, address).href);
  } catch {
    return [];
  }
}
