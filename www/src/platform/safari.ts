/** Reports whether the browser evicts a site's storage after seven days without a visit, as Safari does except for
 * pages on the Home Screen. */
export function evictsStorage({ vendor, standalone }: { vendor: string; standalone?: boolean }): boolean {
  return vendor.startsWith("Apple") && standalone !== true;
}
