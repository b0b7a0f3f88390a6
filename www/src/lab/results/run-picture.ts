// The diagram of a run. If the run failed, it opens at the mistake, and what led to it stands out.

import { button, byHand, h, say } from "../../ui/dom";
import type { Seek } from "../../pictures/diagram";
import { type MessageSent, momentOf, type Story, type StoryEvent } from "../../pictures/story";
import { isHeartbeat, lastSentence, whichMessage } from "../../pictures/words";
import { evidenceIn } from "./evidence";
import { variablesTable } from "./variables";

export class RunPicture {
  #diagram = document.createElement("story-diagram");
  #moment = h("p", { class: "moment", role: "status" });
  /** Names the message that the questions mean. */
  #about = h("p");
  #questions = h(
    "div",
    { class: "actions", hidden: true },
    this.#about,
    button("What if it had come later?", () => this.#ask(false)),
    button("Or never?", () => this.#ask(true), { "aria-label": "What if it had never come?" }),
  );
  readonly element = h("div", { class: "picture", hidden: true }, this.#diagram, this.#moment, this.#questions);
  /** The servers' variables at the end. */
  readonly variables = h("div", {
    class: "variables",
    tabindex: 0,
    role: "region",
    "aria-label": "The servers' variables when the test ended",
    hidden: true,
  });
  /** The chosen message. */
  #message: Sent | undefined;
  #drawn: Story | undefined;
  /** The story in the diagram. */
  #shown: Story | undefined;

  /** ask is called if somebody wants to know what would happen without a message, or if it came later. */
  constructor(readonly ask: (message: MessageSent, never: boolean) => void) {
    this.#diagram.addEventListener("seek", (event) => {
      const { at, place, sent = -1 } = (event as CustomEvent<Seek>).detail,
        story = this.#shown!;
      const clicked = messageOf(story, sent),
        end = clicked ? sent + 1 : place;
      this.#choose(clicked ?? messageAt(story, at, place));
      say(this.#moment, `${seconds(clicked ? story.events[sent]!.at : at)}: ${lastSentence(story, end, () => true)}.`);
    });
  }

  /** Shows a story, from the beginning or at its mistake. first is an event that stands out. */
  draw(story: Story | undefined, failed: boolean, certain = true, first?: StoryEvent): void {
    this.element.hidden = this.variables.hidden = !story;
    if (!story || story === this.#drawn) return;
    this.#drawn = story;
    const { story: shown, proof, at } = evidenceIn(story, certain),
      from = failed ? at : (first?.at ?? 0);
    this.#shown = shown;
    this.#choose(undefined);
    this.#diagram.setStory({ servers: [], events: [], end: 0 });
    this.#diagram.setStory(shown);
    this.#diagram.prove([...(failed ? proof : []), ...(first ? [shown.events.indexOf(first)] : [])]);
    this.#diagram.centre(from);
    const place = failed ? ", at the mistake" : first ? ", where this run begins to differ" : "";
    say(
      this.#moment,
      byHand(
        `${place ? `The line is at ${seconds(from)}${place}.` : "This is the beginning."} Click in the diagram, or use the arrow keys, to go through what happened.`,
      ),
    );
    const { servers } = momentOf(story, story.events.length);
    // The server that broke the rule comes first.
    const last = story.events.at(-1),
      guilty = last?.kind === "broken" ? last.server : null;
    const order = story.servers.map((_, i) => i).sort((a, b) => Number(b === guilty) - Number(a === guilty));
    const all = order.map((i) => ({ server: story.servers[i]!.name, values: servers[i]!.variables }));
    this.variables.replaceChildren(variablesTable("Your variables when the test ended", all));
  }

  #choose(message: Sent | undefined): void {
    this.#message = message;
    this.#questions.hidden = !message;
    if (!message) return;
    say(this.#about, `${whichMessage(this.#shown!, message).join(" to ")}, sent at ${seconds(message.at)}:`);
  }

  #ask(never: boolean): void {
    if (this.#message) this.ask(this.#message, never);
  }
}

type Sent = StoryEvent & { kind: "sent" };

/** Returns the last message that is sent or arrives at a time of a story; place follows that time. */
function messageAt(story: Story, at: number, place: number): Sent | undefined {
  for (let i = place - 1; story.events[i]?.at === at; i--) {
    const message = messageOf(story, i);
    if (message) return message;
  }
  return undefined;
}

/** Returns the message that an event of a story sends or delivers. Heartbeats, and messages that are lost anyway, do
 * not count. */
function messageOf({ events }: Story, place: number): Sent | undefined {
  const event = events[place];
  if (event?.kind !== "sent" && event?.kind !== "received") return undefined;
  const has = (kind: "sent" | "received") =>
    events.find((other) => other.kind === kind && other.message === event.message);
  const sent = has("sent");
  return sent?.kind === "sent" && !isHeartbeat(sent) && has("received") ? sent : undefined;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}
