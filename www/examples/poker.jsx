// Planning poker in React: render <App />, and send the invitation to the other players. poker.test.jsx tests it.

import { join } from "tabraft";
import { RoomProvider, useMachine } from "tabraft/react";

const cards = [1, 2, 3, 5, 8, 13];

// votes has a card or null for each device at the table.
const rules = {
  version: 1,
  initial: { votes: {} },
  onArrive: (table, { device }) => ({ ...table, votes: { ...table.votes, [device]: null } }),
  onDepart: (table, { device }) => ({ ...table, votes: { ...table.votes, [device]: undefined } }),
  reduce({ votes, isShown }, action, { device }) {
    if (action === "show") return { votes, isShown: true };
    if (action === "next") return { votes: Object.fromEntries(Object.keys(votes).map((id) => [id, null])) };
    if (isShown) throw new Error("The cards are on the table already.");
    return { votes: { ...votes, [device]: action } };
  },
};

// An error of the rules has the code "rejected". The messages of the others are not for the players.
const report = ({ code, message }) => alert(code === "rejected" ? message : "That was not confirmed. Try again.");

const options = { storage: "poker", signal: "https://raft.example.org/", quorum: "dynamic" };

// An invitation names its room in the fragment. Links within the page replace that, so the query keeps the name.
const address = new URL(location.href);
const room = new URLSearchParams(address.hash.slice(1)).get("room") ?? address.searchParams.get("room");
if (room) {
  address.searchParams.set("room", room);
  history.replaceState(null, "", address);
}
addEventListener("hashchange", () => location.hash.includes("room=") && location.reload());

async function newTable() {
  const cluster = await join({ ...options, room: "new" });
  const { name, link } = cluster.state().room;
  await cluster.leave();
  location.assign(`?room=${name}${new URL(link).hash}`);
}

// The room stays with the player who leaves last, so its creator may return to a paused table, and need a new one.
export function App() {
  return (
    <>
      {room && (
        <RoomProvider options={{ ...options, room }}>
          <Table />
        </RoomProvider>
      )}
      <button onClick={() => newTable().catch(report)}>New table</button>
    </>
  );
}

export function Table() {
  const [{ votes, isShown }, dispatch, error, { ready, stale, reason, device, cluster }] = useMachine("poker", rules);
  const send = (action) => () => dispatch(action).catch(report);
  if (error || !ready) return <p role="status">{reason || "Loading…"}</p>;
  return (
    <main>
      <p role="status">{reason || (stale ? "Reconnecting…" : <a href={cluster.state().room.link}>Invitation</a>)}</p>
      <ul>
        {Object.entries(votes).map(([id, card], i) => (
          <li key={id}>
            {id === device ? "You" : `Player ${i + 1}`}: {card ? (isShown ? card : "voted") : "thinking"}
          </li>
        ))}
      </ul>
      {cards.map((n) => (
        <button key={n} aria-pressed={votes[device] === n} onClick={send(n)}>
          {n}
        </button>
      ))}
      <button onClick={send(isShown ? "next" : "show")}>{isShown ? "Next round" : "Show cards"}</button>
    </main>
  );
}
