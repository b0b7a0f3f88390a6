// The addresses of this page's site, from head.html. The site can be at the top of a host, below a
// path, or in a folder of plain files.

const meta = (name: string) => document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)!.content;

/** Returns the address of a page of this site: at("lab/status"), or at("") for the front page. */
export function at(path: string): string {
  return new URL(meta("tabraft-root") + path, location.href).href;
}

/** Shows the embedded stage instead of this page if another site has the page in a frame. That site
 * could lead people's clicks to buttons that they do not see. `tabraft serve` forbids such frames by a
 * header, which plain file servers do not send. */
export function leaveFrames(): void {
  if (window.top !== window.self) location.replace(at("embed/"));
}

/** Returns the address of the signaling server's WebSocket, or of an MQTT broker, or "" if the site has none. */
export function signalAddress(): string {
  const address = meta("tabraft-signal");
  return address && new URL(address, location.href).href.replace(/^http/, "ws");
}

/** Returns a link into this site in forms that other computers can open. A page on localhost asks
 * its server for the addresses of this computer. Without a network there are none. */
export async function forOthers(link: URL): Promise<string[]> {
  if (!/^(localhost|127\..*|\[::1\])$/.test(link.hostname)) return [link.href];
  try {
    const answer = await fetch(at("addresses"));
    const addresses = answer.ok ? ((await answer.json()) as string[]) : [];
    return addresses.map((address) => new URL(link.pathname + link.hash, address).href);
  } catch {
    return [];
  }
}
