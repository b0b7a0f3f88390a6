// Follows a status of the server of `tabraft lab serve`.

const againAfter = 250;
const answerWithin = 10_000;

/** Calls fn with the status, and each time that it has changed. The server answers when there is news, or without
 * any after a moment. fn gets null if the server does not answer. */
export async function follow<T>(address: string, fn: (status: T | null) => void): Promise<never> {
  for (let seen = ""; ;) {
    let status: T | null = null;
    try {
      const signal = AbortSignal.timeout(answerWithin);
      const response = await fetch(`${address}?after=${encodeURIComponent(seen)}`, { signal });
      if (response.status === 204) continue;
      if (response.ok) status = (await response.json()) as T;
      seen = response.headers.get("ETag") ?? "";
    } catch {
      seen = "";
    }
    fn(status);
    if (!status) await new Promise((resolve) => setTimeout(resolve, againAfter));
  }
}
