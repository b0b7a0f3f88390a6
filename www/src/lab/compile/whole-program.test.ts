import assert from "node:assert/strict";
import { test } from "node:test";

import { joinPrograms } from "./whole-program";

test("a program calls the functions that were added to it", () => {
  const begin = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, /* type */ 1, 5, 1, 0x60, 0, 1, 0x7f];
  const base = Uint8Array.from([...begin, /* function */ 3, 2, 1, 0, /* table */ 4, 4, 1, 0x70, 0, 2, /* export f */ 7, 5, 1, 1, 0x66, 0, 0,
    /* element */ 9, 7, 1, 0, 0x41, 0, 0x0b, 1, 0, /* call the second function of the table */ 10, 9, 1, 7, 0, 0x41, 1, 0x11, 0, 0, 0x0b]);
  const added = Uint8Array.from([...begin, /* import base.table */ 2, 16, 1, 4, 0x62, 0x61, 0x73, 0x65, 5, 0x74, 0x61, 0x62, 0x6c, 0x65, 1, 0x70, 0, 0, 3, 2, 1, 0,
    9, 7, 1, 0, 0x41, 1, 0x0b, 1, 0, /* return 7 */ 10, 6, 1, 4, 0, 0x41, 7, 0x0b]);
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(joinPrograms(base.buffer, added.buffer)));
  assert.equal((exports["f"] as () => number)(), 7);
});
