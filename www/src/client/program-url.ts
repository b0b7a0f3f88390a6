// Where the library's program, tab.wasm, is.

/** The program's URL relative to the library, which www/dev/pack fills in. */
declare const PROGRAM: string;

/**
 * Returns the program's URL. Bundlers recognize the `new URL` expression, copy the file and rewrite the URL. In a
 * bundle that is not an ES module, the expression throws, and this function returns undefined.
 */
export function programURL(): string | undefined {
  try {
    return new URL(PROGRAM, import.meta.url).href;
  } catch {
    return undefined;
  }
}
