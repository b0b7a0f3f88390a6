// Encodes a variant of a run for a link, as in "SceneCut2C.7.12q400.3rnever": the test, the seed, and one part for each
// changed message. A part has the RPC's number, q for the request or r for the reply, and either the delay in
// milliseconds or "never" for a lost message.

import type { Variant } from "./program";
import type { Change } from "../../coursework/protocol";

export function writeVariant({ test, seed, changes }: Variant): string {
  const parts = changes.map(
    ({ call, reply, late, lost }) => `${call}${reply ? "r" : "q"}${lost ? "never" : (late ?? 0) / 1e6}`,
  );
  return [test, seed, ...parts].join(".");
}

export function readVariant(text: string): Variant | undefined {
  const [test = "", seed = "", ...rest] = text.split(".");
  const changes = rest.map((part): Change | undefined => {
    const [, call, way, late] = /^(\d{1,9})([qr])(\d{1,6}|never)$/.exec(part) ?? [];
    if (!call) return undefined;
    const what = late === "never" ? { lost: true } : { late: Number(late) * 1e6 };
    return { call: Number(call), reply: way === "r", ...what };
  });
  if (!/^\w{1,60}$/.test(test) || !/^[1-9]\d{0,14}$/.test(seed)) return undefined;
  if (changes.length > 20 || changes.includes(undefined)) return undefined;
  return { test, seed: Number(seed), changes: changes as Change[] };
}
