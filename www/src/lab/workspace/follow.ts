// Long-polls a status endpoint of `tabraft lab serve`.

const retryAfter = 250;
const timeout = 10_000;

/** Calls fn with the status, and again whenever it changes. fn gets null if the server is not responding. */
export async function follow<T>(address: string, fn: (status: T | null) => void): Promise<never> {
  for (let seen = ""; ;) {
    let status: T | null = null;
    try {
      const signal = AbortSignal.timeout(timeout);
      const response = await fetch(`${address}?after=${encodeURIComponent(seen)}`, { signal });
      if (response.status === 204) continue;
      if (response.ok) status = (await response.json()) as T;
      seen = response.headers.get("ETag") ?? "";
    } catch {
      seen = "";
    }
    fn(status);
    if (!status) await new Promise((resolve) => setTimeout(resolve, retryAfter));
  }
}
