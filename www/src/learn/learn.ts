// /learn/ has the lessons on the stage. This browser stores which goals were reached, and the
// guesses.

import { button, h, say, set } from "../ui/dom";
import { PageHeader } from "../room/elements/page-header";
import { linkFields } from "../ui/link";
import { lessonProgress, noted, noteLesson, noteWork, type LessonProgress } from "../ui/progress";
import { at } from "../ui/site";
import { applyTheme } from "../ui/theme";
import { LearnLesson } from "./learn-lesson";
import { loadAhead } from "./load-ahead";
import { keepForOffline } from "./offline";
import { failed, startPage, type Page } from "./page";
import { share } from "./share";
import type { Opened } from "./stage";
import { StageRules } from "./stage-rules";

applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("learn-lesson", LearnLesson);
customElements.define("stage-rules", StageRules);
if (location.hash !== "") say(document.querySelector(".say h1")!, "One moment …"); // the page is written for lesson 1
startPage(kept).then(lead, failed);

/** Returns a link to the story in which some goals of a lesson were reached. */
function kept(lesson: number): string | undefined {
  return lessonProgress()[lesson]?.story;
}

function lead({ stage, player, opened, hash, help }: Page): void {
  const panel = document.querySelector<LearnLesson>("learn-lesson")!;
  let progress = lessonProgress(),
    number = 0,
    reached = 0;
  const sent = location.hash !== "" && location.hash !== hash; // the teacher has sent the class to another lesson
  const steps = stage.lessons.map((title, i) =>
    h("li", {}, h("a", { href: `#${i + 1}`, title, "aria-label": `Lesson ${i + 1}: ${title}` }, String(i + 1))),
  );
  const note = (change: LessonProgress) => {
    noteLesson(number, change);
    progress = lessonProgress(); // another tab may have changed it, too
    mark();
    ahead();
  };
  const mark = () =>
    steps.forEach((step, i) => {
      const its = stage.numbers[i]!;
      set(step, "data-done", progress[its]?.done === true);
      set(step.firstElementChild!, "aria-current", its === number ? "step" : false);
      if (its === number) step.parentElement?.scrollTo({ left: step.offsetLeft - 100 });
    });
  const ahead = () => loadAhead(Object.values(progress).filter(({ done }) => done).length);
  const goalsReached = () => stage.goals().filter(({ done }) => done).length;
  const show = (now: Opened) => {
    number = now.lesson?.number ?? 0;
    reached = goalsReached();
    const nth = stage.numbers.indexOf(number) + 1;
    if (number > 0) {
      noteWork(`lesson ${number}`);
      // The address shows the number that people see, unless a teacher has sent the class elsewhere meanwhile.
      const { hash } = location,
        fields = linkFields(hash);
      if (!fields.has("s") && stage.lessonIn(fields) === number) {
        history.replaceState(null, "", hash.replace(/lesson=\d+/i, String(nth)));
      }
    }
    document.title = `${now.title} · tabraft`;
    set(document.body, "data-lesson", String(number));
    panel.show(now, {
      nth,
      last: stage.numbers.length,
      guess: progress[number]?.guess,
      done: progress[number]?.done === true,
      gap: Number.parseInt(linkFields(location.hash).get("gap") ?? "", 10) || 0,
      realTabs: at(`?lesson=${number}`),
      guessed: (guess) => note({ guess }),
      run: (commands) => void player.run(commands),
      back: () => void player.back(),
    });
    mark();
  };
  document.querySelector(".steps ol")!.append(...steps);
  document.querySelector("tabraft-header .actions")!.append(button("Copy link", () => void stage.link().then(share)));
  document.querySelector("tabraft-header")!.addEventListener("help", (event) => {
    event.preventDefault();
    help();
  });
  document.querySelector<StageRules>("stage-rules")!.start(player);
  stage.listen(() => {
    panel.flaws(stage.flaws);
    if (number === 0) return;
    const all = panel.goals(stage.goals(), stage.stuck),
      before = reached;
    reached = goalsReached();
    if (all && !progress[number]?.done) note({ done: true, story: undefined });
    else if (reached !== before && !progress[number]?.done) void keep(number);
  });
  /** Keeps the story, so that the goals reached in it stay reached when the lesson is opened again. */
  const keep = async (lesson: number) => {
    const story = reached > 0 ? (await stage.link()).replace(/&at=.*/, "") : undefined;
    if (lesson === number) note({ story });
  };
  show(opened);
  keepForOffline(document.querySelector<HTMLMetaElement>("meta[name=service-worker]")!.content)
    .catch(() => {
      // The browser forbids it or has no space. The page still works with a network.
    })
    .finally(ahead);
  addEventListener(noted, () => panel.guessed(lessonProgress()[number]?.guess));
  const follow = () => {
    number = 0; // until the next lesson is shown, no goal counts
    void player.open(location.hash, kept).then(show);
  };
  addEventListener("hashchange", follow);
  if (sent) follow();
}
