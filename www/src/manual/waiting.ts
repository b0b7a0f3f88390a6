// The placeholder for a page whose programs are still being compiled. It reloads when the page's ETag changes.

import "./manual";

async function version(): Promise<string | null> {
  return (await fetch(location.pathname, { method: "HEAD", cache: "no-cache" })).headers.get("ETag");
}

const shown = version();
setInterval(() => {
  // Ignore errors: the server may be restarting.
  Promise.all([shown, version()]).then(
    ([before, now]) => {
      if (now !== before) location.reload();
    },
    () => undefined,
  );
}, 2000);
