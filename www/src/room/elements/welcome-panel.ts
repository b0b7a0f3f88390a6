// <tabraft-welcome> introduces the site on a first visit, in place of the empty log and console. It goes away when a
// second server joins or the visitor asks for the console.

import { button, h, set, svg } from "../../ui/dom";
import { progress } from "../../ui/progress";
import { at } from "../../ui/site";
import { openAnotherTab } from "../invitation";
import { enter, joinedRoom } from "../left-room";
import { live } from "../live";
import { isPhone } from "../phone";
import { beginTour, isFirstVisit } from "../tour";
import { lessonsButton } from "./lessons-button";
import { partsOf, type CurriculumPart } from "../../ui/my-progress";
import { headline } from "./room-tools";

export class WelcomePanel extends HTMLElement {
  connectedCallback(): void {
    if (!isFirstVisit() || /[#&]room=/.test(location.hash) || /[?&]lesson=/.test(location.search)) {
      this.remove();
      return;
    }
    const [lessons, gaps] = partsOf(progress()) as [CurriculumPart, CurriculumPart];
    this.append(
      h("h1", {}, headline),
      h(
        "p",
        {},
        "Raft is the consensus algorithm that keeps replicated data consistent when servers fail. ",
        "This tab is a real Raft server. ",
        isPhone()
          ? "Phones and tablets pause hidden tabs, so start with the lessons, which need only one."
          : "Open two more, then close the leader. ",
        isPhone() ? "" : h("span", {}, "Or try ", h("a", { href: at("learn/#play") }, "the playground"), "."),
      ),
      h("div", { class: "actions" }, ...this.#buttons()),
      ...wayBack(),
      h(
        "nav",
        { "aria-label": "Other ways to begin" },
        card(learnPicture(), "Learn Raft", `${lessons.of} short interactive lessons`, lessons),
        card(labPicture(), "Write your own", "A guided lab in Go, with tests", gaps),
      ),
    );
    set(document.body, "data-first", true);
    const unwatch = live.watch((state) => {
      beginTour(); // further tabs skip the introduction
      if (state.members.length < 2 && state.lastOpened === 0) return;
      unwatch();
      this.end();
    });
  }

  #buttons(): HTMLElement[] {
    const end = (label: string) => button(label, () => this.end(), { class: "quiet" });
    if (isPhone()) return [lessonsButton(), end("Try tabs anyway")];
    return [button("Open another tab", () => openAnotherTab(), { class: "primary" }), end("Show this tab's log")];
  }

  /** Removes the introduction, and shows the log and the console. */
  end(): void {
    beginTour();
    set(document.body, "data-first", false);
    this.remove();
    live.redraw(); // the tour takes over
  }
}

/** Offers a guest the way back, in place of the banner, which the introduction hides. */
function wayBack(): HTMLElement[] {
  const room = joinedRoom(location.hash);
  if (!room) return [];
  const back = button(`Back to room ${room.name}`, () => enter(room));
  return [h("p", {}, "You were a guest in another room. ", back)];
}

/** Returns a link to the next step of a part. `description` is shown until the part has been started. */
function card(
  picture: SVGElement,
  title: string,
  description: string,
  { done, of, next, page }: CurriculumPart,
): HTMLElement {
  const begun = done > 0 && done < of;
  return h(
    "a",
    { href: at(begun ? page : page.replace(/#.*/, "")), target: "_blank", rel: "noopener" },
    picture,
    h("strong", {}, title),
    h("span", {}, begun ? `${done} of ${of} done. Next: ${next}` : description),
  );
}

function picture(...parts: SVGElement[]): SVGElement {
  return svg("svg", { viewBox: "0 0 96 64", "aria-hidden": "true" }, ...parts);
}

/** Draws the picture on the card for the lessons: a crashed leader, a follower and a candidate. */
function learnPicture(): SVGElement {
  return picture(
    svg("circle", { cx: 20, cy: 48, r: 11, class: "follower", "data-tint": 1 }),
    svg("circle", { cx: 76, cy: 48, r: 11, class: "candidate", "data-tint": 2 }),
    svg("circle", { cx: 48, cy: 16, r: 11, class: "down" }),
    svg("path", { d: "M43 11l10 10m0 -10l-10 10" }),
  );
}

/** Draws the picture on the card for the lab: lines of code and two check marks. */
function labPicture(): SVGElement {
  return picture(
    svg("path", { d: "M10 14h34M18 26h38M18 38h24M10 50h12", class: "code" }),
    svg("path", { d: "M70 17l5 5l9 -10M70 45l5 5l9 -10" }),
  );
}
