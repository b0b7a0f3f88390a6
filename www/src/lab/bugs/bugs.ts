// /lab/bugs/ shows runs of Rafts that have one bug each. People find out which server made the
// mistake and when, which rule it broke, and which line is wrong. The runs are recorded when the
// site is made: see raft/lab/tool/mutants/puzzle.go.

import { button, h, say, set } from "../../ui/dom";
import { PageHeader } from "../../room/elements/page-header";
import { StoryDiagram, type Seek } from "../../pictures/diagram";
import { StoryLogs } from "../../pictures/logs";
import { momentOf, type Story, type StoryEvent } from "../../pictures/story";
import { remember, rememberedAs } from "../../client/web-storage";
import { applyTheme } from "../../ui/theme";
import type { Finding } from "../run/program";
import { type Act, actor, actsOf, around } from "./acts";

/** broken.Puzzle of raft/lab. The last event of the story is the answer. */
interface Puzzle {
  test: string;
  story: Story;
  finding: Finding;
  belief: string;
  code: Wrong;
}

/** A function. Its lines from `from` up to, but not including, `to` are wrong. If there are none,
 * lines are missing there. */
interface Wrong {
  file: string;
  lines: string[];
  from: number;
  to: number;
  right: string[];
}

const key = "tabraft.bugs";
/** The number of acts that are offered before and after the clicked one. */
const aside = 2;
/** After this many wrong answers, people can ask for the right one. */
const enough = 2;
const choices = 4;

applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("story-diagram", StoryDiagram);
customElements.define("story-logs", StoryLogs);

const diagram = document.createElement("story-diagram");
const logs = document.createElement("story-logs");
const panel = h("section", { class: "panel", "aria-label": "Questions" });
diagram.pale = false;
logs.most = 6;

async function begin(): Promise<void> {
  const puzzles = (await (
    await fetch(document.querySelector<HTMLMetaElement>("meta[name=bugs]")!.content)
  ).json()) as Puzzle[];
  const found = new Set<number>(rememberedAs<number[]>(key, []));
  const steps = puzzles.map((_, i) =>
    h("li", {}, h("a", { href: `#${i + 1}`, "aria-label": `Run ${i + 1}` }, String(i + 1))),
  );
  document.querySelector(".steps ol")!.append(...steps);
  document.body.append(h("main", {}, h("section", { class: "run", "aria-label": "The run" }, diagram, logs), panel));
  let over = new AbortController(); // of the previous search
  const show = () => {
    over.abort();
    over = new AbortController();
    const number = Math.min(Math.max(1, Number.parseInt(location.hash.slice(1), 10) || 1), puzzles.length);
    const mark = () =>
      steps.forEach((step, i) => {
        set(step, "data-done", found.has(i + 1));
        set(step.firstElementChild!, "aria-current", i + 1 === number ? "step" : false);
      });
    mark();
    new Search(puzzles, number - 1, over, () => {
      found.add(number);
      remember(key, JSON.stringify([...found]));
      mark();
    });
  };
  addEventListener("hashchange", show);
  show();
}

/** The search for one bug: three questions, one after another. */
class Search {
  #puzzle: Puzzle;
  #broken: StoryEvent & { kind: "broken" };
  #events: StoryEvent[];
  #acts: Act[];
  /** The act that broke the rule, and the acts that prove it. */
  #deed: Act;
  #proof: Act[];
  #isCaught = false;
  /** True if the page has shown no answer yet. */
  #alone = true;
  #list = h("ol", { class: "acts" });
  /** For the present question: the reply to the last answer, the index of the button for the right
   * answer, and the number of wrong answers. */
  #said = h("p");
  #help = h("div");
  #misses = 0;

  constructor(
    readonly puzzles: readonly Puzzle[],
    readonly index: number,
    over: AbortController,
    readonly done: () => void,
  ) {
    this.#puzzle = puzzles[index]!;
    const { story, test } = this.#puzzle;
    this.#broken = story.events.at(-1) as StoryEvent & { kind: "broken" };
    this.#events = story.events.slice(0, -1);
    const open = { ...story, events: this.#events };
    this.#acts = actsOf(open);
    this.#proof = (this.#broken.proof ?? []).map((event) => this.#actOf(event));
    this.#deed = this.#proof.at(-1)!;
    diagram.setStory({ servers: [], events: [], end: 0 });
    diagram.setStory(open);
    diagram.prove([]);
    diagram.show(this.#events[0]!.at, true);
    diagram.addEventListener("seek", (event) => this.#look(open, (event as CustomEvent<Seek>).detail), {
      signal: over.signal,
    });
    logs.draw(story.servers, momentOf(open, 0));
    panel.replaceChildren(
      h("h2", {}, `Run ${index + 1} of ${puzzles.length}`),
      h("p", { class: "test" }, `The test: ${test}.`),
      h(
        "p",
        {},
        "All servers run the same Raft, with one mistake in it. Sooner or later one of them does what Raft forbids.",
      ),
    );
    this.#ask(
      "Who does it first, and when?",
      this.#list,
      h("p", {}, "Click in the server's column of the diagram, then choose what is wrong."),
    );
  }

  /** Adds a question. */
  #ask(question: string, ...content: Node[]): void {
    const section = h(
      "section",
      {},
      h("h3", {}, question),
      ...content,
      (this.#said = h("p", { role: "status", class: "said" })),
      (this.#help = h("div", { class: "actions" })),
    );
    panel.append(section);
    if (panel.querySelectorAll("section").length > 1) section.scrollIntoView({ block: "nearest" });
    this.#misses = 0;
  }

  /** Explains why an answer is wrong. After a few wrong answers, people can ask for the right
   * one. */
  #miss(words: string, answer: () => void): void {
    say(this.#said, words);
    set(this.#said, "data-state", "failed");
    if (++this.#misses === enough)
      this.#help.append(
        button("Show me", () => {
          this.#alone = false;
          answer();
        }),
      );
  }

  #hit(words: string): void {
    say(this.#said, words);
    set(this.#said, "data-state", "good");
    this.#help.remove();
  }

  #name(server: number): string {
    return this.#puzzle.story.servers[server]!.name;
  }

  /** Returns the act to which an event belongs. */
  #actOf(place: number): Act {
    const event = this.#events[place]!;
    const takes = new Map(
      this.#events.flatMap((sent) => (sent.kind === "sent" ? [[sent.message, sent.to] as const] : [])),
    );
    const server = actor(event, takes);
    return (
      this.#acts.find((act) => act.at === event.at && act.server === server) ?? {
        at: event.at,
        server: server ?? -1,
        text: "",
      }
    );
  }

  /** Shows the events at the place that was clicked. */
  #look(story: Story, { at, place, server }: Seek): void {
    logs.draw(story.servers, momentOf(story, place));
    if (this.#isCaught) return;
    const near = around(this.#acts, at, server, aside);
    this.#list.replaceChildren(
      ...near.acts.map((act) => {
        const choice = button("", () => this.#judge(act), {
          class: "quiet",
          "aria-current": act === near.nearest && "true",
        });
        choice.append(h("small", {}, `${(act.at / 1000).toFixed(3)} s`), act.text);
        return h("li", {}, choice);
      }),
    );
  }

  #judge(act: Act): void {
    const guilty = this.#name(this.#deed.server);
    if (act === this.#deed) this.#caught();
    else if (this.#proof.includes(act))
      this.#miss(`That belongs to it, and is still allowed. What happens later that does not go with it?`, () =>
        this.#caught(),
      );
    else if (act.server === this.#deed.server)
      this.#miss(
        `${guilty} may do that here. But it is the right server: look ${act.at < this.#deed.at ? "further down" : "further up"}.`,
        () => this.#caught(),
      );
    else
      this.#miss(`${this.#name(act.server)} may do that here.${this.#misses > 0 ? ` Look at ${guilty}.` : ""}`, () =>
        this.#caught(),
      );
  }

  #caught(): void {
    const { finding } = this.#puzzle;
    this.#isCaught = true;
    this.#list.replaceChildren();
    // The diagram calls server 1 S1.
    this.#hit(`Here it is: ${finding.text.replace(/\bserver (\d)/g, "S$1")}.`);
    diagram.prove(this.#broken.proof ?? []);
    diagram.show(this.#deed.at, true);
    this.#askRule();
  }

  #askRule(): void {
    const { finding } = this.#puzzle;
    // The other answers are rules of other runs. They are always the same ones.
    const others = [
      ...new Set(
        this.puzzles.map((_, i) => this.puzzles[(this.index + 3 * i) % this.puzzles.length]!.finding.sentence),
      ),
    ]
      .filter((sentence) => sentence !== finding.sentence)
      .slice(0, choices - 1);
    others.splice(this.index % choices, 0, finding.sentence);
    const right = () => {
      list.replaceChildren(h("li", {}, finding.sentence));
      this.#hit(`Yes. In the paper: ${finding.where}.`);
      this.#askLine();
    };
    const list = h(
      "ol",
      { class: "acts" },
      ...others.map((sentence) =>
        h(
          "li",
          {},
          button(
            sentence,
            () => {
              if (sentence === finding.sentence) right();
              else this.#miss("That rule was kept here.", right);
            },
            { class: "quiet" },
          ),
        ),
      ),
    );
    this.#ask("Which rule does that break?", list);
  }

  #askLine(): void {
    const {
      belief,
      finding,
      code: { file, lines, from, to, right },
    } = this.#puzzle;
    const missing = from === to;
    const isWrong = (i: number) => (missing ? i === from - 1 || i === from : i >= from && i < to);
    const rows = lines.map((text, i) => {
      const row = button(
        text || " ",
        () =>
          isWrong(i) ? end() : this.#miss(`Not that one. ${finding.hints[this.#misses % finding.hints.length]}`, end),
        { class: "quiet" },
      );
      return h("li", {}, row);
    });
    const end = () => {
      rows.forEach((row, i) => set(row, "data-wrong", i >= from && i < to));
      const correct = right.map((text) => h("li", { "data-right": true }, h("ins", {}, text)));
      if (missing) rows[from]!.before(...correct);
      else rows[to - 1]!.after(...correct);
      for (const row of rows) (row.firstElementChild as HTMLButtonElement).disabled = true;
      this.#hit(`${missing ? "Here something is missing." : "This is it."} What the author thought: “${belief}”`);
      if (this.#alone) this.done();
      panel.lastElementChild!.append(
        this.index + 1 < this.puzzles.length
          ? h("a", { href: `#${this.index + 2}`, class: "next" }, "Next run")
          : h("a", { href: "../", class: "next" }, "Now write your own Raft"),
      );
      panel.lastElementChild!.scrollIntoView({ block: "end" });
    };
    this.#ask(
      "Which line did it, or where is one missing?",
      h("p", { class: "file" }, file),
      h("ol", { class: "code" }, ...rows),
    );
  }
}

void begin();
