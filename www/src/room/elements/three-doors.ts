// <three-doors> greets people on their first visit, in place of an empty log and an empty console: three
// ways to go on. It ends with the second server, the first command, or "Stay here".

import { button, h, set, svg } from "../../ui/dom";
import { openAnotherTab } from "../invitation";
import { isFirstVisit, took } from "../first-steps";
import { live } from "../live";
import { progress } from "../../ui/progress";
import { at } from "../../ui/site";
import { partsOf, type Part } from "./my-progress";

export class ThreeDoors extends HTMLElement {
  connectedCallback(): void {
    if (!isFirstVisit() || /[#&]room=/.test(location.hash) || /[?&]lesson=/.test(location.search)) {
      this.remove();
      return;
    }
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", "Where to begin");
    const tabs = button("", () => openAnotherTab(), { class: "door" });
    const [lessons, gaps] = partsOf(progress()) as [Part, Part];
    tabs.append(tabsPicture(), ...words("Real tabs", "This tab is a server. Open two more."));
    this.append(
      tabs,
      door(learnPicture(), "Learn", "Stop a leader, and see what happens.", lessons),
      door(labPicture(), "Lab", "Write your own Raft. 28 tests.", gaps),
      button("Stay here, and see this tab's log", () => this.end(), { class: "quiet" }),
    );
    set(document.body, "data-first", true);
    const unwatch = live.watch((state) => {
      if (state.members.length < 2 && state.lastOpened === 0) return;
      unwatch();
      this.end();
    });
  }

  /** Makes room for the log and the console. */
  end(): void {
    took("begun");
    set(document.body, "data-first", false);
    this.remove();
  }
}

function words(title: string, line: string): HTMLElement[] {
  return [h("strong", {}, title), h("span", {}, line)];
}

/** Returns a door that leads to the next step of a part. line is for those who have not begun it. */
function door(picture: SVGElement, title: string, line: string, { done, of, next, page }: Part): HTMLElement {
  const begun = done > 0 && done < of;
  return h(
    "a",
    { class: "door", href: at(begun ? page : page.replace(/#.*/, "")), target: "_blank", rel: "noopener" },
    picture,
    ...words(title, begun ? `${done} of ${of} done. Next: ${next}.` : line),
  );
}

function picture(...parts: SVGElement[]): SVGElement {
  return svg("svg", { viewBox: "0 0 96 64", "aria-hidden": "true" }, ...parts);
}

const disc = (cx: number, cy: number, look: string) => svg("circle", { cx, cy, r: 11, class: look, "data-tint": 1 });

/** Two servers follow a leader. */
function tabsPicture(): SVGElement {
  return picture(
    svg("path", { d: "M48 16L20 48M48 16L76 48", class: "line", "data-tint": 1 }),
    disc(20, 48, "follower"),
    disc(76, 48, "follower"),
    disc(48, 16, "leader"),
  );
}

/** The leader is stopped, and another server asks for votes. */
function learnPicture(): SVGElement {
  return picture(
    disc(20, 48, "follower"),
    svg("circle", { cx: 76, cy: 48, r: 11, class: "candidate", "data-tint": 2 }),
    svg("circle", { cx: 48, cy: 16, r: 11, class: "down" }),
    svg("path", { d: "M43 11l10 10m0 -10l-10 10", class: "cross" }),
  );
}

/** Lines of code, and the signs of tests. */
function labPicture(): SVGElement {
  return picture(
    svg("path", { d: "M10 14h34M18 26h38M18 38h24M10 50h12", class: "code" }),
    svg("path", { d: "M70 17l5 5l9 -10M70 45l5 5l9 -10", class: "tick" }),
  );
}
