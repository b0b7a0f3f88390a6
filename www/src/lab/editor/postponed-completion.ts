// Typing does not load the language service, so a name that is typed before it has loaded is completed afterwards.

import * as cm from "../../../vendor/codemirror.mjs";
import type { Language } from "./language";

/** Returns a function that takes each request for completions, and reports whether it is postponed. */
export function postponer(language: Pick<Language, "ready" | "started">): (request: cm.CompletionContext) => boolean {
  /** The latest request, unless it is being answered: a list that starts again ignores Tab for a moment. */
  let postponed: cm.CompletionContext | undefined;
  const resume = () => {
    if (!postponed) return;
    const { view, state, pos } = postponed;
    if (view?.hasFocus && view.state.doc === state.doc && view.state.selection.main.head === pos)
      cm.startCompletion(view);
  };
  return (request) => {
    const mustWait = !request.explicit && !language.started;
    if (mustWait && !postponed) language.ready.on(resume);
    postponed = mustWait ? request : undefined;
    return mustWait;
  };
}
