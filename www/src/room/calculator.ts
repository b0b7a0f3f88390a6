// The state machine of the first page's panel, and the keys in which each tab reports what it has computed.

import type { ActionContext, State } from "../client/api";
import { isAway } from "../ui/labels";

export const name = "calculator";
/** The prefix of the keys in which tabs report their results. */
export const resultKeyPrefix = `${name}/`;

const operations = { "+1": (n: number) => n + 1, "×2": (n: number) => n * 2, "=0": () => 0 };
export type Operation = keyof typeof operations;

/** The state of the replicated calculator. `steps` holds the most recent operations, each with its result. */
export interface Calculator {
  value: number;
  seq: number;
  steps: string[];
}

export const initial: Calculator = { value: 0, seq: 0, steps: [] };

export function reduce({ value, steps }: Calculator, operation: Operation, { seq }: ActionContext): Calculator {
  value = operations[operation](value);
  if (value > 1e6) throw new Error("Every tab has rejected this action, because the value would exceed a million.");
  return { value, seq, steps: [...steps.slice(-3), `${operation} → ${value}`] };
}

export function resultText({ value, seq }: Calculator): string {
  return `${value} after ${seq}`;
}

const resultPattern = /^(\d+) after (\d+)$/;

/** An update that deletes a reported result. It keeps anything else that a visitor has written under such a key. */
export function withoutResult(value: string | null): null | undefined {
  return resultPattern.test(value ?? "") ? null : undefined;
}

/** Returns the reported results of the running members. The key of any other is deleted only after a while. */
export function resultsOf(
  keys: Readonly<Record<string, string>>,
  { members }: Pick<State, "members">,
): { name: string; seq: string; value: string }[] {
  const running = members.filter((member) => !isAway(member));
  return running.flatMap(({ name }) => {
    const [, value, seq] = resultPattern.exec(keys[resultKeyPrefix + name] ?? "") ?? [];
    return value && seq ? [{ name, seq, value }] : [];
  });
}
