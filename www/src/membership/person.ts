// The people who use this browser. Each has an id, under which all of their keys, databases and channels lie. A page
// reads the current person once and belongs to that person for life, so its late writes harm nobody else. Changing the
// person moves no data.
//
// The first person has the id "", and so the plain names, under which releases without people have stored their data.
// Whoever has not joined a class is the guest, who has no record. localStorage has:
//
//   tabraft.person        the id of the current person
//   tabraft.people.ID     a Person. Each has a key, because two tabs would overwrite a shared list
//   tabraft.sole          the id of the person who has said that nobody else uses this device
//   tabraft.removed.ID    see removal.ts

import {
  forget,
  remember,
  remembered,
  rememberedAs,
  rememberedInTab,
  rememberInTab,
  storedKeys,
} from "../platform/web-storage";

export interface Person {
  id: string;
  /** The code of the class that the person has joined last. */
  code: string;
  hasLeft?: boolean;
  /** When the person was last chosen, in milliseconds since 1970. */
  usedAt: number;
  /** The name of a person who has no Membership, because only their code was found: see class/student/migrate.ts. */
  name?: string;
}

declare global {
  /** The page's person. It is global, because the page's script and the class's each have a copy of this module. */
  var tabraftPerson: string | undefined;
}

const currentKey = "tabraft.person";
export const recordPrefix = "tabraft.people.";
export const removedPrefix = "tabraft.removed.";
const soleKey = "tabraft.sole";
/** The sessionStorage key that has the person who was chosen in this tab, as JSON. */
const chosenKey = "tabraft/chosen";
/** The window event that says that some of the person's data could not be stored. */
export const storageFull = "tabraft-storage-full";

export function currentPerson(): string {
  return remembered(currentKey) ?? "";
}

/** Returns the id of the person to whom this page belongs. */
export function pagePerson(): string {
  return ((globalThis.window ?? globalThis).tabraftPerson ??= currentPerson());
}

/** Returns a person's name for a key, a database or a channel. The id is in front, so no prefix matches two people. */
export function personal(name: string, id = pagePerson()): string {
  return id === "" ? name : `tabraft/person/${id}/${name}`;
}

/** Returns a person's name for a key of which they have one in each class, and one outside of any. */
export function perClass(name: string, id = pagePerson()): string {
  return personal([name, classOf(id)].filter(Boolean).join("."), id);
}

/** Stores a value in localStorage. If that is full, the page says so, and the result is false. */
export function keep(key: string, value: string): boolean {
  const isFull = !remember(key, value) && storedKeys().length > 0; // otherwise the user has forbidden storage
  if (isFull) window.dispatchEvent(new Event(storageFull));
  return !isFull;
}

/** Returns a person's record, which the guest lacks. */
export function recordOf(id = pagePerson()): Person | undefined {
  const record = rememberedAs<Partial<Person>>(recordPrefix + id, {});
  return record.code === undefined || isRemoved(id) ? undefined : { usedAt: 0, ...record, code: record.code, id };
}

export function keepRecord({ id, ...record }: Person): boolean {
  return keep(recordPrefix + id, JSON.stringify(record));
}

export function isRemoved(id: string): boolean {
  return remembered(removedPrefix + id) !== null;
}

/** Returns everybody but the guest. */
export function people(): Person[] {
  return storedKeys(recordPrefix).flatMap((key) => recordOf(key.slice(recordPrefix.length)) ?? []);
}

/** Returns the code of the class that gets a person's progress, or "". */
export function classOf(id = pagePerson()): string {
  const record = recordOf(id);
  return record && !record.hasLeft ? record.code : "";
}

/** A guest who joins a class keeps the id. All tabs then derive the same id for the next guest. */
export function guestId(): string {
  let id = "";
  for (let number = 1; recordOf(id) || isRemoved(id); number++) id = `guest${number}`;
  return id;
}

/** Returns the id of the device's only user, or null. */
export function soleUser(): string | null {
  return remembered(soleKey);
}

export function setSoleUser(id: string | null): void {
  if (id === null) forget(soleKey);
  else keep(soleKey, id);
}

/** Makes somebody the current person, who is also known to be at this tab. Returns false if the storage is full. */
export function choose(id: string): boolean {
  if (soleUser() !== id) setSoleUser(null);
  noteChoice(id);
  const isUnchanged = id === pagePerson() && id === currentPerson();
  return isUnchanged || keep(currentKey, id);
}

/** Notes who is at this tab, so that its next pages do not ask. */
export function noteChoice(id: string): void {
  rememberInTab(chosenKey, JSON.stringify(id));
}

/** Makes this tab's next page ask who is there, unless the device has only one user. */
export function forgetChoice(): void {
  rememberInTab(chosenKey, "");
}

/** Reports whether the page's person is known to be the one at the computer. */
export function isChosen(): boolean {
  const id = pagePerson();
  return soleUser() === id || rememberedInTab()[chosenKey] === JSON.stringify(id) || people().length === 0;
}
