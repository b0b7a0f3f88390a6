// Copies text to the clipboard, even on pages served over plain HTTP.

import { h } from "./dom";

/** Copies a text to the clipboard. Returns false if the user must copy it by hand. */
export async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyBySelecting(text);
  }
}

/**
 * Like copy, for a text that is still being computed. Call it during a click: Safari allows no copying after an await,
 * but accepts a promise of the text.
 */
export async function copyWhenReady(text: Promise<string>): Promise<boolean> {
  try {
    const item = new ClipboardItem({ "text/plain": text.then((ready) => new Blob([ready], { type: "text/plain" })) });
    await navigator.clipboard.write([item]);
    return true;
  } catch {
    return copy(await text);
  }
}

// document.execCommand also works on pages without navigator.clipboard.
function copyBySelecting(text: string): boolean {
  const field = h("textarea", { class: "offscreen", "aria-hidden": "true", tabindex: -1 });
  field.value = text;
  const focused = document.activeElement;
  (focused?.closest("dialog") ?? document.body).append(field); // a modal dialog makes the rest of the page inert
  field.select();
  let done = false;
  try {
    done = document.execCommand("copy");
  } catch {
    done = false;
  }
  field.remove();
  if (focused instanceof HTMLElement) focused.focus();
  return done;
}
