// Opens each menu of the page, and returns those that stick out of the window. It leaves the page as it was.
/* exported menusOutside */
function menusOutside() {
  if (document.querySelector("dialog:modal")) return [];
  const focused = document.activeElement.shadowRoot?.activeElement ?? document.activeElement;
  const header = document.querySelector("tabraft-header:not([data-open])");
  header?.toggleAttribute("data-open"); // a narrow header hides its menus
  const found = [];
  for (const menu of document.querySelectorAll(".popover:not([open])")) {
    const [opener, panel] = menu.children;
    if (!opener.checkVisibility()) continue;
    const toggle = () => (menu.localName === "details" ? menu.toggleAttribute("open") : opener.click());
    toggle();
    const { left, right } = panel.getBoundingClientRect();
    if (left < -1 || right > innerWidth + 1)
      found.push(`the menu “${opener.textContent}” lies at ${Math.round(left)} to ${Math.round(right)} px`);
    toggle();
  }
  header?.toggleAttribute("data-open");
  if (focused === document.body) document.activeElement.blur();
  else focused.focus({ preventScroll: true });
  return found;
}
