// The text field of the React guide. TestTextFieldOfTheReactGuide writes it to title.jsx, and runs this.

import { cleanup, fireEvent, render, waitFor, within } from "@testing-library/react";
import { RoomProvider } from "tabraft/react";
import { createRoom } from "tabraft/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Title } from "./title.jsx";

const until = (check) => waitFor(check, { timeout: 20_000 });

let room, mine, theirs;
beforeEach(async () => {
  room = await createRoom({ members: 3 });
  [mine, theirs] = await Promise.all(room.members.slice(0, 2).map(fieldOf));
});
afterEach(async () => {
  cleanup();
  await room.close();
});

async function fieldOf(member) {
  const { container } = render(
    <RoomProvider cluster={member}>
      <Title />
    </RoomProvider>,
  );
  return until(() => within(container).getByLabelText("Title"));
}

/** Types faster than any commit. */
function type(field, text) {
  for (const letter of text) fireEvent.change(field, { target: { value: field.value + letter } });
}

const save = (field) => fireEvent.submit(field.form);
const shows = (field, text) => until(() => expect(field.value).toBe(text));

test("no letter is lost, and the field follows the room again after a save", async () => {
  type(mine, "Shopping for Friday");
  expect(mine.value).toBe("Shopping for Friday");
  save(mine);
  await shows(theirs, "Shopping for Friday");
  type(theirs, " night");
  save(theirs);
  await shows(mine, "Shopping for Friday night");
});

test("neither a save in flight nor another user's save replaces what the user is typing", async () => {
  type(mine, "Budget");
  save(mine);
  type(mine, " review");
  await shows(theirs, "Budget");
  type(theirs, "!");
  save(theirs);
  await until(() => expect(theirs.form.querySelector("button").disabled).toBe(true));
  await room.settled();
  expect(mine.value).toBe("Budget review");
});

test("a failed save keeps the draft", async () => {
  const alert = vi.spyOn(window, "alert").mockImplementation(() => {});
  type(mine, "Budget");
  await room.stop(room.members[0]);
  save(mine);
  await until(() => expect(alert).toHaveBeenCalled());
  expect(mine.value).toBe("Budget");
});
