// Stands in place of a page whose programs are still being compiled, and loads it when it has changed.

import "../manual/manual";

async function version(): Promise<string | null> {
  return (await fetch(location.pathname, { method: "HEAD", cache: "no-cache" })).headers.get("ETag");
}

const shown = version();
setInterval(() => {
  // The server may be away for a moment.
  Promise.all([shown, version()]).then(
    ([before, now]) => {
      if (now !== before) location.reload();
    },
    () => undefined,
  );
}, 2000);
