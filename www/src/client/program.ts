// Loads the files of a server: its compiled program, and the script of its Worker.

/** A program that loads in fewer milliseconds shows no progress. */
export const patience = 250;

/** Compiles the program at an address while it loads. After this many milliseconds, arrived gets the number
 * of bytes so far. */
export async function loadProgram(
  address: string,
  arrived?: (bytes: number) => void,
  after = patience,
): Promise<WebAssembly.Module> {
  const response = await fetchFile(address);
  if (response.headers.get("Content-Type")?.startsWith("text/html")) {
    // Hosts of single-page applications answer so for files that they do not have.
    throw new Error(`${response.url}: the server answered with a page instead of the program. Is the file there?`);
  }
  if (!arrived) return WebAssembly.compileStreaming(asProgram(response));
  const copy = response.clone();
  const timer = setTimeout(() => void countBytes(copy, arrived), after); // counting takes a tenth of the time
  try {
    return await WebAssembly.compileStreaming(asProgram(response));
  } finally {
    clearTimeout(timer);
    copy.body?.cancel().catch(() => {}); // it is being read
  }
}

/** Returns a response that the browser can compile while it loads. Some servers send a program with
 * another content type, such as nginx until 2021. For all others this is the response itself. Only
 * then can the browser reuse the machine code of an earlier visit. */
export function asProgram(response: Response): Response {
  const type = "application/wasm";
  return response.headers.get("Content-Type") === type
    ? response
    : new Response(response.body, { headers: { "Content-Type": type } });
}

/** Joins the scripts at these addresses, and returns an address of the result: see scriptOf. */
export async function loadScript(...addresses: string[]): Promise<string> {
  const texts = await Promise.all(addresses.map(async (address) => (await fetchFile(address)).text()));
  return scriptOf(texts.join("\n"));
}

/** Returns an address of a script in memory. So the page can start another Worker after the network
 * has gone. */
export function scriptOf(text: string): string {
  return URL.createObjectURL(new Blob([text], { type: "text/javascript" }));
}

interface Policy {
  createScriptURL(address: string): string;
}
declare const trustedTypes: { createPolicy(name: string, rules: Policy): Policy };

/** Our Trusted Types policy. No other code gets it, and all addresses come from scriptOf. */
let policy: Policy | undefined;

/** Starts a Worker, also in a page that requires Trusted Types. */
export function newWorker(script: string): Worker {
  const asItIs: Policy = { createScriptURL: (address) => address };
  try {
    policy ??= trustedTypes.createPolicy("tabraft", asItIs);
  } catch {
    policy = asItIs; // the browser has no Trusted Types, or the page allows only other policies
  }
  try {
    return new Worker(policy.createScriptURL(script));
  } catch (cause) {
    const advice =
      "The page's Content-Security-Policy must allow worker-src blob: and, if it lists trusted-types, tabraft.";
    throw Object.assign(new Error(`The browser did not start its Worker. ${advice} (${cause})`), { code: "failed" });
  }
}

async function fetchFile(address: string): Promise<Response> {
  const response = await fetch(address);
  if (!response.ok) throw new Error(`${address}: the server answered ${response.status} ${response.statusText}`);
  return response;
}

/** Counts the bytes after decompression. */
async function countBytes(response: Response, arrived: (bytes: number) => void): Promise<void> {
  const reader = response.body?.getReader();
  if (!reader) return;
  try {
    for (let count = 0; ;) {
      const { done, value } = await reader.read();
      if (done) break;
      count += value.byteLength;
      arrived(count);
    }
  } catch {
    // The download failed. The compiler reads the same bytes, and reports the error.
  }
}
