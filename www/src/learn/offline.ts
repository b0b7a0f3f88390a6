// Stores the page and the files that it loads, for a visit without a network. Browsers allow this
// on https and on localhost.

/** Stores this page and the files that its head names. It deletes the files of earlier versions. */
export async function keepForOffline(service: string): Promise<void> {
  if (!("serviceWorker" in navigator)) return;
  await navigator.serviceWorker.register(service);
  const cache = await caches.open("tabraft-learn");
  const page = location.href.replace(/[?#].*/, "");
  const parts = document.head.querySelectorAll<HTMLElement>("link[href], script[src], meta[name^=stage]");
  const named = [
    ...new Set(
      [...parts].map((element) => {
        const address = element.getAttribute("href") ?? element.getAttribute("src") ?? element.getAttribute("content")!;
        return new URL(address, page).href;
      }),
    ),
  ];
  const kept = (await cache.keys()).map((request) => request.url);
  await cache.addAll([page, ...named.filter((address) => !kept.includes(address))]); // fails without a network
  const old = kept.filter((address) => address !== page && !named.includes(address));
  await Promise.all(old.map((address) => cache.delete(address)));
}
