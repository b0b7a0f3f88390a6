import assert from "node:assert/strict";
import { test } from "node:test";
import { asProgram, loadProgram, loadScript } from "./program";

const empty = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);

test("a program is compiled while it downloads, regardless of its content type", async () => {
  for (const type of ["application/wasm", "application/octet-stream", "application/wasm; charset=utf-8", ""]) {
    const response = new Response(empty, { headers: type ? { "Content-Type": type } : {} });
    assert.equal(asProgram(response) === response, type === "application/wasm", type);
    assert.ok((await WebAssembly.compileStreaming(asProgram(response))) instanceof WebAssembly.Module, type);
  }
});

const program = () => new Response(empty);
const page = () => new Response("<p>", { headers: { "Content-Type": "text/html" } });
const cachedAnswers: Record<string, () => Response> = {
  "an error": () => new Response("", { status: 404 }),
  "a page": page,
  "a part of the file": () => new Response(empty.subarray(0, 4)),
  "a redirect to itself": () => {
    throw new TypeError("Failed to fetch");
  },
};
for (const [name, cached] of Object.entries(cachedAnswers)) {
  test(`a program is loaded although the browser has cached ${name}`, async (t) => {
    const answer = async (_: string, { cache }: RequestInit = {}) => (cache === "reload" ? program() : cached());
    t.mock.method(globalThis, "fetch", answer);
    assert.ok((await loadProgram("tab.wasm")) instanceof WebAssembly.Module);
  });
}

test("a successful download needs one request", async (t) => {
  const { mock } = t.mock.method(globalThis, "fetch", async () => program());
  await loadProgram("tab.wasm");
  assert.equal(mock.callCount(), 1);
});

test("a page is not taken for a script", async (t) => {
  t.mock.method(globalThis, "fetch", async () => page());
  await assert.rejects(loadScript("worker.js"), /the server answered with a page/);
});
