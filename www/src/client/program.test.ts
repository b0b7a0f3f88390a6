import assert from "node:assert/strict";
import { test } from "node:test";
import { asProgram } from "./program";

test("a program is compiled while it downloads, regardless of its content type", async () => {
  const empty = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
  for (const type of ["application/wasm", "application/octet-stream", "application/wasm; charset=utf-8", ""]) {
    const response = new Response(empty, { headers: type ? { "Content-Type": type } : {} });
    assert.equal(asProgram(response) === response, type === "application/wasm", type);
    assert.ok((await WebAssembly.compileStreaming(asProgram(response))) instanceof WebAssembly.Module, type);
  }
});
