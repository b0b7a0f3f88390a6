// End-to-end encryption between the teacher and a student, and the class codes derived from keys. It uses NaCl's box
// from a library, because Web Crypto is unavailable on the plain HTTP addresses of a classroom, such as
// http://192.168.1.5:8080/.

import { fromBase64, joined, toLink } from "../../ui/bytes";
import { box, hash, type Keys } from "../../../vendor/tweetnacl.mjs";

const keyBytes = 32;
const nonceBytes = 24;

/** The alphabet of class codes. It has no vowels, so that no code is a word, and no letters that resemble digits. */
const codeLetters = "BCDFGHJKMNPQRSTVWXZ";
const codeLength = 8;

const hex = (bytes: Uint8Array): string => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Decodes a key, or returns undefined if the text is malformed. */
export function readKey(text: string | undefined): Uint8Array | undefined {
  if (!text || !/^[\w-]{43}$/.test(text)) return undefined;
  const key = fromBase64(text);
  return key.length === keyBytes && toLink(key) === text ? key : undefined;
}

/** Returns the key pair of a private key, or a new pair. */
export function keysOf(secret?: Uint8Array): Keys {
  return secret ? box.keyPair.fromSecretKey(secret) : box.keyPair();
}

/** Returns the peer id for a public key. It is visible to the signaling server. */
export function idOf(publicKey: Uint8Array): string {
  return hex(publicKey.subarray(0, 8));
}

/** Derives the class code from the teacher's public key, so that a student who typed the code can verify the key. */
export function codeOf(publicKey: Uint8Array): string {
  return Array.from(hash(publicKey).subarray(0, codeLength), (byte) => codeLetters[byte % codeLetters.length]).join("");
}

/** Formats a code in two groups: KRMT BVGX. */
export function formatCode(code: string): string {
  return `${code.slice(0, codeLength / 2)} ${code.slice(codeLength / 2)}`;
}

/** Parses a typed code, ignoring case and punctuation, or returns undefined. */
export function readCode(typed: string): string | undefined {
  const code = typed
    .normalize("NFKC")
    .toUpperCase()
    .replace(/[^\p{L}\p{N}]/gu, "");
  return code.length === codeLength && [...code].every((letter) => codeLetters.includes(letter)) ? code : undefined;
}

/** Returns the room token and the teacher's peer id on the signaling server. */
export function roomOf(code: string): { token: string; teacher: string } {
  const digits = hex(hash(utf8(`tabraft class ${code}`)));
  return { token: digits.slice(0, 32), teacher: digits.slice(32, 48) };
}

/**
 * Encrypts the messages between two peers. Both directions use the same key, so only the fields of a message tell which
 * side wrote it.
 */
export class Cipher {
  #shared: Uint8Array;

  constructor(mySecret: Uint8Array, theirPublicKey: Uint8Array) {
    this.#shared = box.before(theirPublicKey, mySecret);
  }

  /** Returns the nonce followed by the ciphertext. */
  encrypt(message: object): Uint8Array {
    const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes));
    return joined([nonce, box.after(utf8(JSON.stringify(message)), nonce, this.#shared)]);
  }

  /** Returns the decrypted message, or undefined if it is not authentic. */
  decrypt(ciphertext: Uint8Array): unknown {
    const text =
      ciphertext.length > nonceBytes &&
      box.open.after(ciphertext.subarray(nonceBytes), ciphertext.subarray(0, nonceBytes), this.#shared);
    try {
      return text ? (JSON.parse(new TextDecoder().decode(text)) as unknown) : undefined;
    } catch {
      return undefined;
    }
  }
}

/** Prefixes a ciphertext with the sender's public key. */
export function withSender(publicKey: Uint8Array, ciphertext: Uint8Array): Uint8Array {
  return joined([publicKey, ciphertext]);
}

/** Splits a message into the sender's public key and the ciphertext. It is the inverse of withSender. */
export function splitSender(message: Uint8Array): { publicKey: Uint8Array; ciphertext: Uint8Array } {
  return { publicKey: message.slice(0, keyBytes), ciphertext: message.subarray(keyBytes) };
}
