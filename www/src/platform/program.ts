// Loads the files of a server: its compiled program, and the script of its Worker.

/** Progress is reported only for downloads that take longer than this, in milliseconds. */
export const progressDelay = 250;

/**
 * Downloads and compiles a program. If the download takes longer than `after` milliseconds, `arrived` is called
 * repeatedly with the number of bytes received so far.
 */
export function loadProgram(
  address: string,
  arrived?: (bytes: number) => void,
  after = progressDelay,
): Promise<WebAssembly.Module> {
  return download(address, (response) => compile(response, arrived, after));
}

async function compile(
  response: Response,
  arrived: ((bytes: number) => void) | undefined,
  after: number,
): Promise<WebAssembly.Module> {
  if (!arrived) return WebAssembly.compileStreaming(asProgram(response));
  const copy = response.clone();
  // Counting the bytes slows loading by 10%, so it starts only if the download is slow.
  const timer = setTimeout(() => void countBytes(copy, arrived), after);
  try {
    return await WebAssembly.compileStreaming(asProgram(response));
  } finally {
    clearTimeout(timer);
    copy.body?.cancel().catch(() => {}); // rejects if countBytes is reading the body
  }
}

/**
 * Returns a response that compileStreaming accepts. Some servers, such as nginx before 2021, send the wrong content
 * type. If the type is correct, this returns the original response, which lets the browser use its code cache.
 */
export function asProgram(response: Response): Response {
  const type = "application/wasm";
  return response.headers.get("Content-Type") === type
    ? response
    : new Response(response.body, { headers: { "Content-Type": type } });
}

/** Concatenates the scripts at these URLs, and returns a blob URL of the result. */
export async function loadScript(...addresses: string[]): Promise<string> {
  const texts = await Promise.all(addresses.map(loadText));
  return scriptOf(texts.join("\n"));
}

/** The text behind each URL of scriptOf. */
const scriptTexts = new Map<string, string>();

/** Returns a blob URL for a script, so that the page can also start Workers while offline. */
export function scriptOf(text: string): string {
  const script = URL.createObjectURL(new Blob([text], { type: "text/javascript" }));
  scriptTexts.set(script, text);
  return script;
}

/** Returns a new URL for a result of scriptOf. WebKit loses all blobs when its network process ends. */
export function renewScript(script: string): string {
  return scriptOf(scriptTexts.get(script)!);
}

interface Policy {
  createScriptURL(address: string): string;
}
declare const trustedTypes: { createPolicy(name: string, rules: Policy): Policy };

/** Our Trusted Types policy. It is private to this file, and sees only URLs from scriptOf. */
let policy: Policy | undefined;

/** Starts a Worker, also in a page that requires Trusted Types. */
export function newWorker(script: string): Worker {
  const passThrough: Policy = { createScriptURL: (address) => address };
  try {
    policy ??= trustedTypes.createPolicy("tabraft", passThrough);
  } catch {
    policy = passThrough; // the browser has no Trusted Types, or the page allows only other policies
  }
  try {
    return new Worker(policy.createScriptURL(script));
  } catch (cause) {
    const advice =
      "The page's Content-Security-Policy must allow worker-src blob: and, if it lists trusted-types, tabraft.";
    throw Object.assign(new Error(`The browser did not start its Worker. ${advice} (${cause})`), { code: "failed" });
  }
}

/** Downloads a text file, and rejects unless the server has it. */
export function loadText(address: string): Promise<string> {
  return download(address, (response) => response.text());
}

/**
 * Fetches a file and reads it. After a failure it tries once more without the browser's cache, which may have kept an
 * error or a part of the file from a deployment.
 */
function download<T>(address: string, read: (response: Response) => Promise<T>): Promise<T> {
  async function attempt(cache: RequestCache): Promise<T> {
    const response = await fetch(address, { cache });
    if (!response.ok) throw new Error(`${address}: the server answered ${response.status} ${response.statusText}`);
    if (response.headers.get("Content-Type")?.startsWith("text/html")) {
      // Hosts of single-page applications serve their page in place of a missing file.
      throw new Error(`${response.url}: the server answered with a page instead of the file. Is the file there?`);
    }
    return read(response);
  }
  return attempt("default").catch(() => attempt("reload"));
}

/** Reads a response, and reports the number of decompressed bytes so far to `arrived`. */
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
