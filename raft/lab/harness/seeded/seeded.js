// Replaces the random source and the clock of a Go program in JavaScript, which makes its runs deterministic. In a
// Worker, load this file and wasm_exec.js, and then call
//
//   seedEverything("1234");
//
// At startup, Go seeds math/rand, map iteration and select with random bytes from its host. Here those bytes are
// derived from the seed. The clock advances slightly on each read, and jumps to a timer's deadline when the timer
// fires, so the program cannot observe real time.
(() => {
  "use strict";

  const READ_MS = 1 / 1024; // how far the clock advances on each read

  // Writes are synchronous. Otherwise real time would decide whether a write or a timer ends first.
  // The callback runs in a microtask: while a goroutine of a bubble (testing/synctest) calls
  // JavaScript, JavaScript must not call back into Go.
  const makeWritesSynchronous = (fs) => {
    fs.write = (fd, buffer, offset, length, position, callback) => {
      let written, error = null;
      try {
        written = fs.writeSync(fd, buffer, offset, length, position);
      } catch (e) {
        error = e;
      }
      queueMicrotask(() => callback(error, written));
    };
  };

  // fs is the file system that the program writes to, by default the one that wasm_exec.js creates.
  globalThis.seedEverything = (seed, fs = globalThis.fs) => {
    if (fs) makeWritesSynchronous(fs);
    let state = BigInt.asUintN(64, BigInt(seed));
    const mask = (1n << 64n) - 1n;
    const next = () => { // splitmix64
      state = (state + 0x9e3779b97f4a7c15n) & mask;
      let z = state;
      z = ((z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n) & mask;
      z = ((z ^ (z >> 27n)) * 0x94d049bb133111ebn) & mask;
      return z ^ (z >> 31n);
    };

    const getRandomValues = (array) => {
      const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
      for (let i = 0; i < bytes.length; i++) bytes[i] = Number(next() & 255n);
      return array;
    };
    Object.defineProperty(globalThis.crypto, "getRandomValues", { value: getRandomValues, configurable: true });

    let now = 0;
    const EPOCH_MS = 946684800000; // 2000, as in a bubble of testing/synctest
    const read = () => (now += READ_MS);
    Object.defineProperty(globalThis.performance, "now", { value: read, configurable: true });
    Object.defineProperty(globalThis.performance, "timeOrigin", { value: EPOCH_MS, configurable: true });
    const RealDate = globalThis.Date;
    globalThis.Date = class extends RealDate {
      constructor(...args) {
        super(...(args.length > 0 ? args : [Math.floor(EPOCH_MS + read())]));
      }
      static now() {
        return Math.floor(EPOCH_MS + read());
      }
      getTimezoneOffset() {
        return 0;
      }
    };

    const setTimer = globalThis.setTimeout;
    globalThis.setTimeout = (fn, ms, ...args) => {
      const due = now + Math.max(0, Number(ms) || 0);
      return setTimer(() => {
        now = Math.max(now, due);
        fn(...args);
      }, ms);
    };
  };

  // In Node: node --require seeded.js, with the seed in the environment.
  const seed = typeof process === "object" && process.env && process.env.TABRAFT_SEED;
  if (seed) globalThis.seedEverything(seed, require("node:fs"));
})();
