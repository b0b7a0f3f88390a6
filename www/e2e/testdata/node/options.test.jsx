// What <RoomProvider> passes to join(). TestComponentsInVitest runs this.

import { cleanup, render } from "@testing-library/react";
import { join } from "tabraft";
import { RoomProvider } from "tabraft/react";
import { afterEach, expect, test, vi } from "vitest";

vi.mock("tabraft", () => ({ join: vi.fn(() => new Promise(() => {})) }));
afterEach(cleanup);

test("the prop invitation throws an error that gives the edit", () => {
  vi.spyOn(console, "error").mockImplementation(() => {});
  expect(() => render(<RoomProvider invitation options={{ storage: "app" }} />)).toThrow(
    /no longer has the prop invitation.*options=\{\{ \.\.\.options, room \}\}/,
  );
});

test.each([{}, { key: undefined }])("join() may look up the key only if the options lack it: %o", (rest) => {
  render(<RoomProvider options={{ storage: "app", room: "name", ...rest }} />);
  expect("key" in join.mock.lastCall[0]).toBe("key" in rest);
});
