// Each person's Membership in each class that they have joined, in localStorage.

import { classKey } from "../../membership/entry";
import { classOf, keep, pagePerson, personal, type Person } from "../../membership/person";
import type { Facts, Membership } from "../../membership/state";
import { rememberedAs } from "../../platform/web-storage";
import { progress } from "../../ui/progress";
import { getValue, merge } from "../model/facts";
import { Member, progressValues } from "../model/member";

export const membershipKey = (code: string, id: string): string => personal(`${classKey}.${code}`, id);

/**
 * The key of the facts that a student has typed. All of the student's tabs rewrite the Membership, and one of them may
 * not have seen those yet. Unlike progress, they would not be recorded again.
 */
const enteredKey = (code: string, id: string): string => `${membershipKey(code, id)}.entered`;

export function membershipOf(code: string, id: string): Membership | undefined {
  const kept = rememberedAs<Partial<Membership>>(membershipKey(code, id), {}) as Membership;
  if (!kept.key || !kept.secret) return undefined;
  const entered = rememberedAs<Facts>(enteredKey(code, id), {});
  return { ...kept, facts: merge(kept.facts, entered), unnamed: kept.unnamed === true && !entered["name"] };
}

/** Returns false if the storage is full. */
export function keepMembership(code: string, id: string, membership: Membership): boolean {
  return keep(membershipKey(code, id), JSON.stringify(membership));
}

/** Returns a person's member of a class. It has no membership while the person is in another class, or in none. */
export function memberOf(code: string, id = pagePerson()): Member {
  const entered = enteredKey(code, id);
  return new Member(
    {
      read: () => (classOf(id) === code ? membershipOf(code, id) : undefined),
      write: (membership) => keepMembership(code, id, membership),
      writeEntered: (facts) => keep(entered, JSON.stringify(merge(rememberedAs(entered, {}), facts))),
    },
    () => Date.now(),
  );
}

/** Adds a person's progress so far to their present class's Membership. No tab need have done so. */
export function recordProgressOf(id: string): void {
  memberOf(classOf(id), id).recordProgress(progressValues(progress(id)));
}

export function nameOf({ id, code, name = "" }: Person): string {
  return getValue(membershipOf(code, id)?.facts ?? {}, "name") || name;
}
