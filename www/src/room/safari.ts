/** Reports whether the browser deletes what a page has stored after seven days of its use without a
 * visit to the page. Pages on the Home Screen are not concerned. */
export function forgetsSoon({ vendor, standalone }: { vendor: string; standalone?: boolean }): boolean {
  return vendor.startsWith("Apple") && standalone !== true;
}
