// Merges the base module and the output of the page's linker (raft/lab/tool/compiler/patches) into one WebAssembly
// module. Rooms need a self-contained program, because other tabs may run another version of the page.

import { joined } from "../../ui/bytes";

const header = 8; // "\0asm" and the version
/** The ids of the sections of a WebAssembly module. */
const imports = 2,
  functions = 3,
  elements = 9;

/** Merges two modules whose functions call each other through a table. They share the base's types and memory. */
export function joinPrograms(base: ArrayBuffer, added: ArrayBuffer): Uint8Array<ArrayBuffer> {
  const more = new Map(sections(new Uint8Array(added))),
    all: Uint8Array[] = [new Uint8Array(base, 0, header)];
  let first = 0; // the number of functions so far
  for (const [id, body] of sections(new Uint8Array(base))) {
    const other = more.get(id),
      [count, at] = readVarint(body, 0);
    if (id === imports || id === functions) first += count; // all imports are functions
    if (!other || id === imports || id < functions) {
      all.push(Uint8Array.of(id), varint(body.length), body);
      continue;
    }
    const [added, from] = readVarint(other, 0),
      rest = id === elements ? [shift(other, from, first)] : [other.subarray(from)];
    const parts = [varint(count + added), body.subarray(at), ...rest];
    all.push(Uint8Array.of(id), varint(parts.reduce((size, part) => size + part.length, 0)), ...parts);
  }
  return joined(all);
}

/** Adds `by` to each function index of an element section. The section has one segment:
 *
 *     table 0 | i32.const offset, end | count | functions
 */
function shift(section: Uint8Array, from: number, by: number): Uint8Array {
  let at = from + 2;
  while (section[at++]! >= 0x80); // skip the offset
  at++;
  const all = [section.subarray(from, at)];
  let [count, next] = readVarint(section, at);
  all.push(varint(count));
  for (; count > 0; count--) {
    const [index, after] = readVarint(section, next);
    all.push(varint(index + by));
    next = after;
  }
  return joined(all);
}

function* sections(module: Uint8Array): Generator<[id: number, body: Uint8Array]> {
  for (let at = header; at < module.length;) {
    const [size, body] = readVarint(module, at + 1);
    yield [module[at]!, module.subarray(body, body + size)];
    at = body + size;
  }
}

/** Reads an unsigned LEB128 number. Returns its value and the index of the next byte. */
function readVarint(bytes: Uint8Array, at: number): [value: number, next: number] {
  let value = 0;
  for (let shift = 0; ; shift += 7) {
    const byte = bytes[at++]!;
    value += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) return [value, at];
  }
}

function varint(value: number): Uint8Array {
  const bytes = [];
  for (; value >= 0x80; value = Math.floor(value / 0x80)) bytes.push((value % 0x80) | 0x80);
  return Uint8Array.from([...bytes, value]);
}
