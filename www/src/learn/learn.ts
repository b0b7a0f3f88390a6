// The /learn/ page: lessons on the simulator. Guesses and reached goals are stored in the browser.

import { awaitPerson } from "../membership/entry";
import { button, h, popover, say, set } from "../ui/dom";
import { PageHeader } from "../ui/page-header";
import { linkFields } from "../ui/link";
import { storeForOffline } from "../ui/offline";
import { lessonProgress, noted, noteLesson, noteWork, type LessonProgress } from "../ui/progress";
import { at } from "../ui/site";
import { applyTheme } from "../ui/theme";
import { Inspectors } from "./inspectors";
import { LearnLesson } from "./learn-lesson";
import { loadAhead } from "./load-ahead";
import { continueButton, playgroundPanel, storiesMenu } from "./playground";
import { showStartFailure, startPage, type Page } from "../simulator/page";
import { share } from "./share";
import type { Opened, Snapshot, Stage } from "../simulator/stage";
import type { StageScene } from "../simulator/stage-scene";
import type { View } from "../simulator/view";
import { StageRules } from "./stage-rules";

applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("learn-lesson", LearnLesson);
customElements.define("stage-rules", StageRules);
if (location.hash !== "") say(document.querySelector(".say h1")!, "Loading…"); // the static HTML shows lesson 1
awaitPerson()
  .then(() => startPage(savedSessionLink))
  .then(runLessons, showStartFailure);

/** Returns the link to the saved session of a partly completed lesson. */
function savedSessionLink(lesson: number): string | undefined {
  return lessonProgress()[lesson]?.story;
}

/** Puts what is open into the URL, where a lesson goes by its position. */
function showAddress({ numbers }: Stage, { hash, lesson }: Opened): void {
  if (lesson && !linkFields(hash).has("s")) hash = hash.replace(/lesson=\d+/i, `${numbers.indexOf(lesson.number) + 1}`);
  hash = hash.replace(/^#/, "");
  // Browsers limit the rate of navigations, and count even those that change nothing.
  if (hash !== location.hash.slice(1)) history.replaceState(null, "", `#${hash}`);
}

function goalsReached({ done }: View): number {
  return done.filter(Boolean).length;
}

/** Tells the style sheet how much of a phone's window the picture covers, so that text is scrolled to below it. */
function publishHeight(picture: HTMLElement): void {
  const publish = () => {
    document.body.style.setProperty("--stage-height", `${picture.offsetHeight}px`);
    document.querySelector<LearnLesson>("learn-lesson")?.keepInView();
  };
  new ResizeObserver(publish).observe(picture);
}

/** Returns a button that folds a part of the playground away. The style sheet finds the part by the button's class. */
function foldButton(label: string, title: string): HTMLElement {
  const toggle = () => set(element, "aria-expanded", String(element.getAttribute("aria-expanded") === "false"));
  const element = button(label, toggle, { class: `quiet fold-${label.toLowerCase()}`, title, "aria-expanded": "true" });
  return element;
}

function runLessons({ stage, player, opened, hash, help }: Page): void {
  const panel = document.querySelector<LearnLesson>("learn-lesson")!;
  let progress = lessonProgress(),
    shown = opened,
    number = 0,
    /** The numbers of goals that are reached at the playhead, and at the end of the history. */
    reached = 0,
    kept = 0;
  const sent = location.hash !== "" && location.hash !== hash; // the teacher has sent the class to another lesson
  const links = stage.lessons.map((title, i) => h("a", { href: `#${i + 1}` }, h("span", {}, String(i + 1)), title));
  const playLink = h("a", { href: "#play" }, h("span", { "aria-hidden": "true" }, "+"), "Playground");
  const stories = storiesMenu();
  const playground = playgroundPanel(player);
  const continueInMenu = continueButton(stage);
  const continueStory = h("section", { class: "story" }, continueButton(stage));
  document.querySelector("stage-history")!.after(new Inspectors(player).element);
  const segments = links.map(() => h("i"));
  const which = h("span", { class: "which" });
  /** Announces a new lesson or goal. Orca misses the title's focus if the control that had it has been removed. */
  const announcement = h("p", { class: "offscreen", role: "status" });
  document.querySelector("main")!.append(announcement);
  const details = button("Details", () => showDetails(!detailed), {
    class: "quiet details",
    title: "The diagram of all messages, and the other picture",
  });
  let detailed = false;
  /** A lesson shows one picture, unless the student asks for more. Other scenarios always show all. */
  const showDetails = (wanted: boolean) => {
    detailed = wanted;
    details.hidden = number === 0;
    set(details, "aria-expanded", String(detailed));
    set(document.querySelector("main")!, "data-folded", number > 0 && !detailed);
  };
  const note = (change: LessonProgress) => {
    noteLesson(number, change);
    progress = lessonProgress(); // reread, because another tab may also have made progress
    mark();
    ahead();
  };
  const mark = () =>
    stage.numbers.forEach((its, i) => {
      for (const element of [links[i]!, segments[i]!]) {
        set(element, "data-done", progress[its]?.done === true);
        set(element, "aria-current", its === number && "step");
      }
    });
  const ahead = () => loadAhead(Object.values(progress).filter(({ done }) => done).length);
  const show = (now: Opened) => {
    shown = now;
    number = now.lesson?.number ?? 0;
    [reached, kept] = [goalsReached(stage.view), goalsReached(stage.lastView)];
    const nth = stage.numbers.indexOf(number) + 1;
    if (number > 0) noteWork(`lesson ${number}`);
    document.title = `${now.title} · tabraft`;
    say(which, number > 0 ? `Lesson ${nth} of ${links.length}: ${now.title}` : now.title);
    panel.show(now, {
      nth,
      last: stage.numbers.length,
      guess: progress[number]?.guess,
      done: progress[number]?.done === true,
      gap: Number.parseInt(linkFields(now.hash).get("gap") ?? "", 10) || 0,
      realTabs: at(`?lesson=${number}`),
      guessed: (guess) => note({ guess }),
      run: (commands) => void player.run(commands),
      takeStep: () => player.takeStep(),
      back: () => void player.back(),
    });
    panel.draw(stage.view, stage.playing);
    if (number === 0) panel.append(stage.view.playground ? playground : continueStory);
    continueInMenu.hidden = number === 0;
    stories.hidden = number > 0;
    set(document.querySelector("main")!, "data-free", number === 0);
    document.querySelector<StageScene>("stage-scene")!.showsDetails = number === 0;
    set(playLink, "aria-current", stage.view.playground !== undefined && "page");
    mark();
    showDetails(detailed);
  };
  document
    .querySelector(".lessons")!
    .append(
      popover(which, playLink, continueInMenu, ...links),
      stories,
      h("div", { class: "segments", "aria-hidden": "true" }, ...segments),
    );
  document.querySelector(".tools")!.append(
    foldButton("Switches", "The playground's moves and switches"),
    foldButton("Diagram", "The diagram of all messages"),
    details,
    button("Share", () => void stage.link().then(share), { class: "quiet share" }),
  );
  document.querySelector("tabraft-header")!.addEventListener("help", (event) => {
    event.preventDefault();
    help();
  });
  publishHeight(document.querySelector<HTMLElement>(".stage")!);
  document.querySelector<StageRules>("stage-rules")!.start(player);
  stage.listen(() => {
    if (!stage.opened) return; // until the next lesson is shown, no goal counts
    const isNew = stage.opened !== shown;
    if (isNew) {
      showAddress(stage, stage.opened); // a script may have opened it
      show(stage.opened);
    }
    if (number > 0) followGoals();
    if (isNew) {
      panel.startAtTitle();
      say(announcement, `${which.textContent}. ${shown.text[0] ?? ""}`);
    }
  });
  const followGoals = () => {
    panel.draw(stage.view, stage.playing);
    const before = reached;
    reached = goalsReached(stage.view);
    const next = stage.goals()[reached];
    if (reached > before && next) say(announcement, `Next goal: ${next.text}`);
    keepProgress(stage.lastView);
  };
  /** Ticks the lesson or saves its session, if the history is the student's own. Rewinding changes neither. */
  const keepProgress = (last: View) => {
    if (last.shared) return;
    const isFinished = !last.done.includes(false),
      hasChanged = goalsReached(last) !== kept;
    kept = goalsReached(last);
    if (progress[number]?.done) return;
    if (isFinished) {
      note({ done: true, story: undefined });
      panel.completed();
    } else if (hasChanged) void keep(number, kept);
  };
  /** Saves the session, so that its goals are still reached when the lesson is reopened. */
  const keep = async (lesson: number, goals: number) => {
    const scenario = goals > 0 ? (await stage.link()).replace(/&at=.*/, "") : undefined;
    noteLesson(lesson, { story: scenario });
  };
  if (opened.hash === location.hash) showAddress(stage, opened);
  show(opened);
  // A link or the teacher has chosen this lesson, and the student has not begun to use the page.
  if (hash !== "" && document.activeElement === document.body) panel.startAtTitle();
  void storeForOffline().then(ahead);
  addEventListener(noted, () => panel.guessed(lessonProgress()[number]?.guess));
  // The student may return from the lab in another tab.
  document.addEventListener("visibilitychange", () => document.hidden || number === 0 || noteWork(`lesson ${number}`));
  /** The runs that were left in the playground or in a story, by their URL fragments, so that Back returns to them. */
  const runs = new Map<string, Snapshot>();
  const follow = (url: string) => {
    if (stage.opened && !stage.opened.lesson) runs.set(stage.opened.hash.replace(/^#?/, "#"), stage.snapshot());
    const { hash } = new URL(url);
    void player.open(hash, savedSessionLink, runs.get(hash));
  };
  // Unlike Back, the menu opens a story anew.
  for (const link of stories.querySelectorAll("a")) {
    link.addEventListener("click", () => {
      runs.delete(link.hash);
      if (link.hash !== location.hash) return;
      stage.pause();
      void stage.startOver();
    });
  }
  addEventListener("hashchange", ({ newURL }) => follow(newURL));
  if (sent) follow(location.href);
}
