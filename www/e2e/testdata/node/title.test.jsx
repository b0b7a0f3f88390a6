// The text field of the React guide. TestTextFieldOfTheReactGuide writes it to title.jsx, and runs this.

import { cleanup, fireEvent, render, waitFor, within } from "@testing-library/react";
import { RoomProvider } from "tabraft/react";
import { createRoom } from "tabraft/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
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

const shows = (field, text) => until(() => expect(field.value).toBe(text));
const says = (field, text) => until(() => expect(field.nextSibling.textContent).toBe(text));

test("no letter is lost, and the field follows the room", async () => {
  type(mine, "Shopping for Friday");
  expect(mine.value).toBe("Shopping for Friday");
  await shows(theirs, "Shopping for Friday");
  type(theirs, " night");
  await shows(mine, "Shopping for Friday night");
  await says(theirs, "Saved");
});

test("no keystroke is lost in 15 s without a connection", async () => {
  const text = "Typed in a tunnel, one by one.";
  await room.cutOff(room.members[0]);
  for (const letter of text) {
    type(mine, letter);
    await new Promise((resolve) => void setTimeout(resolve, 15_000 / text.length));
  }
  expect([mine.value, theirs.value]).toEqual([text, ""]);
  await says(mine, "Saving…");
  await room.heal();
  await shows(theirs, text);
  await says(mine, "Saved");
});

test("an edit waits while the page's server is stopped, and fails when the page leaves", async () => {
  await room.stop(room.members[0]);
  type(mine, "B");
  await room.start(room.members[0]);
  await shows(theirs, "B");
  await room.members[0].leave();
  type(mine, "u");
  await says(mine, "Not confirmed");
});
