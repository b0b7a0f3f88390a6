// Letters between the teacher and a student, which only these two can read or write. The ciphers of the
// browser are there only on https and localhost, but a class opens addresses such as
// http://192.168.1.5:8080/. So a library seals, everywhere in the same way: NaCl's box.

import { fromText, joined, toLink } from "../ui/bytes";
import { box, hash, type Keys } from "../../vendor/tweetnacl.mjs";

const keyBytes = 32;
const nonceBytes = 24;

/** The letters of codes: no vowels, so that no code is a word, and nothing that looks like a digit. */
const codeLetters = "BCDFGHJKMNPQRSTVWXZ";
const codeLength = 8;

const hex = (bytes: Uint8Array): string => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Reads a key, or returns undefined if the text is damaged. */
export function readKey(text: string | undefined): Uint8Array | undefined {
  if (!text || !/^[\w-]{43}$/.test(text)) return undefined;
  const key = fromText(text);
  return key.length === keyBytes && toLink(key) === text ? key : undefined;
}

/** Returns the keys that belong to a secret, or new ones. */
export function keysOf(secret?: Uint8Array): Keys {
  return secret ? box.keyPair.fromSecretKey(secret) : box.keyPair();
}

/** Returns the id of the person with this public key. The signaling server knows it. */
export function idOf(publicKey: Uint8Array): string {
  return hex(publicKey.subarray(0, 8));
}

/** Returns the code of the class of the teacher with this public key. So whoever types a code can check
 * the key that comes for it. */
export function codeOf(publicKey: Uint8Array): string {
  return Array.from(hash(publicKey).subarray(0, codeLength), (byte) => codeLetters[byte % codeLetters.length]).join("");
}

/** Writes a code as people read it out: KRMT BVGX. */
export function codeWords(code: string): string {
  return `${code.slice(0, codeLength / 2)} ${code.slice(codeLength / 2)}`;
}

/** Reads a code as people type it, or returns undefined. */
export function readCode(typed: string): string | undefined {
  const code = typed
    .normalize("NFKC")
    .toUpperCase()
    .replace(/[^\p{L}\p{N}]/gu, "");
  return code.length === codeLength && [...code].every((letter) => codeLetters.includes(letter)) ? code : undefined;
}

/** Returns the names by which the signaling server knows a class and its teacher. */
export function roomOf(code: string): { token: string; teacher: string } {
  const digits = hex(hash(utf8(`tabraft class ${code}`)));
  return { token: digits.slice(0, 32), teacher: digits.slice(32, 48) };
}

/** The letters of one person with one other. Both sides have the same key for both ways, so a letter must
 * say by its form who wrote it. */
export class Letters {
  #shared: Uint8Array;

  constructor(mySecret: Uint8Array, theirPublicKey: Uint8Array) {
    this.#shared = box.before(theirPublicKey, mySecret);
  }

  /** Returns the nonce and the sealed letter. */
  seal(letter: object): Uint8Array {
    const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes));
    return joined([nonce, box.after(utf8(JSON.stringify(letter)), nonce, this.#shared)]);
  }

  /** Returns the letter, or undefined if it is not from the other person. */
  open(sealed: Uint8Array): unknown {
    const text =
      sealed.length > nonceBytes &&
      box.open.after(sealed.subarray(nonceBytes), sealed.subarray(0, nonceBytes), this.#shared);
    try {
      return text ? (JSON.parse(new TextDecoder().decode(text)) as unknown) : undefined;
    } catch {
      return undefined;
    }
  }
}

/** Puts the sender's public key before a sealed letter. */
export function signed(publicKey: Uint8Array, sealed: Uint8Array): Uint8Array {
  return joined([publicKey, sealed]);
}

/** Takes the result of signed apart. */
export function sender(letter: Uint8Array): { publicKey: Uint8Array; sealed: Uint8Array } {
  return { publicKey: letter.slice(0, keyBytes), sealed: letter.subarray(keyBytes) };
}
