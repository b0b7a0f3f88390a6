// Tests a component on a real cluster in memory: npx vitest run --environment jsdom

import { fireEvent, render, waitFor, within } from "@testing-library/react";
import { RoomProvider } from "tabraft/react";
import { createRoom } from "tabraft/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { Table } from "./poker.jsx";

test("players see each other's cards once they are shown, and who has left", async () => {
  const room = await createRoom({ members: 2 });
  onTestFinished(room.close);
  const [mia, tom] = room.members.map((member) =>
    render(
      <RoomProvider cluster={member}>
        <Table />
      </RoomProvider>,
    ),
  );
  const patient = { timeout: 20_000 };
  const click = async (page, name) => fireEvent.click(await within(page.container).findByText(name, {}, patient));
  const sees = (page, rows) =>
    waitFor(() => {
      const shown = [...page.container.querySelectorAll("li")].map((row) => row.textContent.replace(/ \d+:/, ":"));
      expect(shown.sort()).toEqual(rows);
    }, patient);

  await click(tom, "8");
  await sees(mia, ["Player: voted", "You: thinking"]);
  await click(mia, "Show cards");
  await sees(tom, ["Player: thinking", "You: 8"]);
  const alert = vi.spyOn(window, "alert").mockImplementation(() => {});
  await click(tom, "13");
  await waitFor(() => expect(alert).toHaveBeenCalledWith("The cards are on the table already."), patient);
  tom.unmount();
  await sees(mia, ["You: thinking"]);
}, 60_000);
