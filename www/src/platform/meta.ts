// The <meta> elements of a page, in which the site's build writes addresses and settings.

/** Returns the page's <meta> elements with a name, of which there may be none. */
export function metaElements(name: string): HTMLMetaElement[] {
  return [...document.querySelectorAll<HTMLMetaElement>(`meta[name="${name}"]`)];
}

/** Returns the content of a <meta> element that the page is known to have. */
export function meta(name: string): string {
  return metaElements(name)[0]!.content;
}

/** Returns that content as an absolute URL. */
export function metaUrl(name: string): string {
  return new URL(meta(name), location.href).href;
}
