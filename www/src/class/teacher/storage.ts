// Stores classes in the teacher's browser and in files.

import { toLink } from "../../ui/bytes";
import { forget, remember, remembered, rememberedInTab, rememberInTab } from "../../platform/web-storage";
import { Database } from "../../platform/indexed-db";
import { maxFacts, readFacts } from "../model/facts";
import { studentKeys, teacherKeys } from "../model/member";
import { resultKeys } from "../model/marks";
import { mergeStoredClass } from "../model/migrate";
import { countStudents } from "../model/stored-class";
import type { ClassState, StoredClass } from "../model/state";
import { codeOf, keysOf, readKey } from "../net/crypto";

/** The localStorage key of the code of the class used last. Each class is stored under `${key}.${code}`. */
const key = "tabraft.teacher";
/** The sessionStorage key of the code of this tab's class. */
const tabKey = "tabraft/teacher";
/**
 * Marks a class that the teacher has deleted, so that no other tab stores it again. A class that is merely missing is
 * stored again, because a browser that is short of space also deletes data.
 */
const deletedKey = (code: string): string => `tabraft.deleted-class.${code}`;
/** The maximum size of a class file, in bytes. A full class with a paper per student and quiz takes 13 MB. */
export const maxFileSize = 64 << 20;

const rosterKeys = new RegExp(
  `${studentKeys.source}|${resultKeys.source}|^\\.(?:came|seen|same|phone|out|named .{1,200})$`,
);
/** A stored class may be the merge of two copies, and has the teacher's facts beside those of each student. */
const maxStoredFacts = 3 * maxFacts;

/** Serializes a class, including its private key. */
export function writeClass({ secret, said, people }: StoredClass): string {
  return JSON.stringify({ tabraft: "class", version: 1, secret, said, people });
}

/** Parses the output of writeClass. The message of a thrown Error completes "FILE cannot be opened:". */
export function readClass(text: string): StoredClass {
  let given: Partial<StoredClass> & { tabraft?: unknown; version?: unknown };
  try {
    given = JSON.parse(text) as typeof given;
  } catch {
    throw new Error("it is damaged, or is not a class file");
  }
  if (given?.tabraft !== "class" || !readKey(given.secret)) throw new Error("it is not a class file");
  if (given.version !== 1) throw new Error("it was saved by a newer version of tabraft");
  const people = Object.entries(given.people ?? {}).filter(([id]) => /^[0-9a-f]{16}$/.test(id));
  return {
    secret: given.secret!,
    said: readFacts(given.said, teacherKeys),
    people: Object.fromEntries(people.map(([id, facts]) => [id, readFacts(facts, rosterKeys, maxStoredFacts)])),
  };
}

export function newClass(): StoredClass {
  return { secret: toLink(keysOf().secretKey), said: {}, people: {} };
}

export function codeOfClass({ secret }: Pick<StoredClass, "secret">): string {
  return codeOf(keysOf(readKey(secret)).publicKey);
}

/** Returns the code of this tab's class, or else of the class used last, or "". */
export function chosenCode(): string {
  return rememberedInTab()[tabKey] ?? remembered(key) ?? "";
}

/** Makes this tab, and new ones, open the class with a code. */
export function chooseClass(code: string): void {
  rememberInTab(tabKey, code);
  remember(key, code);
}

export function storedClass(code: string): StoredClass | undefined {
  if (isDeleted(code)) return undefined;
  try {
    return readClass(remembered(`${key}.${code}`) ?? "");
  } catch {
    return undefined;
  }
}

/** Returns the code and the number of students of each stored class. */
export function storedClasses(): { code: string; people: number }[] {
  let names: string[] = [];
  try {
    names = Object.keys(localStorage);
  } catch {
    // Storage is disabled.
  }
  return names
    .filter((name) => name.startsWith(`${key}.`))
    .map((name) => name.slice(key.length + 1))
    .map((code) => ({ code, people: countStudents(storedClass(code)?.people ?? {}) }));
}

/** Stores a new class, or one from a file, also if it was deleted. Returns false if the browser cannot hold it. */
export function addClass(kept: StoredClass): boolean {
  const code = codeOfClass(kept);
  if (writeMerged(kept, code) === undefined) return false;
  forget(deletedKey(code));
  return true;
}

/** Stores an open class at once. Resolves to false if the browser refuses, or if the disk has no room for the class. */
export async function storeClass(kept: StoredClass, code: string): Promise<boolean> {
  const length = writeMerged(kept, code);
  if (length === undefined) return false;
  remember(key, code);
  try {
    await requireSpace(2 * length); // a character may take two bytes
    return true;
  } catch {
    return false;
  }
}

/**
 * Writes a class to localStorage, merged with what another tab has stored. Returns the length of its text, or undefined
 * if the browser refuses.
 */
function writeMerged(kept: StoredClass, code: string): number | undefined {
  const name = `${key}.${code}`;
  const empty: ClassState = { said: {}, people: {} };
  const text = writeClass({ ...kept, ...[kept, storedClass(code) ?? empty].reduce(mergeStoredClass, empty) });
  const before = remembered(name);
  remember(name, text);
  if (isInStorage(name, text)) return text.length;
  // remember() keeps a refused value in memory, where it would hide the stored one.
  if (before === null) forget(name);
  else remember(name, before);
  return undefined;
}

function isInStorage(name: string, text: string): boolean {
  try {
    return localStorage.getItem(name) === text;
  } catch {
    return false; // storage is disabled
  }
}

const spaceCheck = new Database("tabraft-space-check", "zeros");
/** Browsers need some space for their own records, too. In bytes. */
const spareSpace = 64 << 10;

/**
 * Rejects unless the disk has room for some bytes. localStorage answers from memory, and never reports that its later
 * write has failed. IndexedDB does report that. It stores a Blob in a new file, so its own free pages cannot hide a
 * full disk.
 */
function requireSpace(bytes: number): Promise<void> {
  return spaceCheck.run("readwrite", (store) => store.put(new Blob([new ArrayBuffer(bytes + spareSpace)]), "last"));
}

/** Calls a function whenever another tab has stored or deleted the class with a code. */
export function onStored(code: string, listener: () => void): void {
  addEventListener("storage", (event) => {
    if (event.key === `${key}.${code}` || event.key === deletedKey(code)) listener();
  });
}

/** Deletes a class from this browser. */
export function deleteClass(code: string): void {
  forget(`${key}.${code}`);
  remember(deletedKey(code), "yes");
  if (remembered(key) === code) remember(key, "");
  rememberInTab(tabKey, "");
}

export function isDeleted(code: string): boolean {
  return remembered(deletedKey(code)) !== null;
}
