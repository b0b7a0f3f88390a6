// Pages load this script only under `make dev`. Every build gives it a new address, so the page is out of date when the
// address is gone.

const { src } = document.currentScript as HTMLScriptElement;

async function reloadIfRebuilt(): Promise<void> {
  const response = await fetch(src, { method: "HEAD", cache: "no-store" }).catch(() => undefined);
  if (response?.status === 404) location.reload();
  else setTimeout(reloadIfRebuilt, response ? 100 : 2000);
}

void reloadIfRebuilt();

export {};
