import { button } from "../../ui/dom";
import { at } from "../../ui/site";

/** Returns a phone's main button. It stays in this tab, because a hidden one would be paused anyway. */
export function lessonsButton(): HTMLElement {
  return button("Start the lessons", () => location.assign(at("learn/")), { class: "primary lessons" });
}
