// A list that can be recovered. It takes the place of main.jsx in the React guide.

import { useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { useMachine, useRoom } from "tabraft/react";
import { Room } from "./Room.jsx";

const rules = { version: 1, initial: [], reduce: (items, item) => [...items, item] };
const report = () => alert("That was not confirmed. Check the list, and try again.");

function History({ id, online, title }) {
  const { cluster } = useRoom(),
    [text, setText] = useState("…");
  useEffect(() => {
    const read = () =>
      cluster?.read(id, "list", rules).then(
        (items) => setText(items.join(", ")),
        () => setText("not available"),
      );
    const timer = online && setInterval(read, 1000); // the other side can still write
    read();
    return () => clearInterval(timer);
  }, [cluster, id, online]);
  const choose = () => cluster?.choose(id).catch(report);
  return (
    <aside>
      {title}: {text} {online && <button onClick={choose}>Use that one</button>}
    </aside>
  );
}

function List() {
  const [items, dispatch, error, { ready, stale, reason, waiting, conflicts, cluster }] = useMachine("list", rules);
  if (error) return cluster && <p role="alert">{reason}</p>;
  if (!ready || !cluster) return <p>Loading…</p>;
  const previous = cluster.state().kept.find(({ why }) => why === "discarded");
  return (
    <>
      <h1>
        List: {items.join(", ") || "empty"}
        {stale && " (may be out of date)"}
      </h1>
      <form action={(form) => dispatch(form.get("item")).then(() => {}, report)}>
        <input name="item" aria-label="Item" required /> <button disabled={stale}>Add</button>
      </form>
      {waiting && waiting.missing.length > 0 && !waiting.helps && (
        <button onClick={() => cluster.found().catch(report)}>Continue</button>
      )}
      {conflicts.length > 0 && <button onClick={() => cluster.choose().catch(report)}>Keep this list</button>}
      {conflicts.map((other) => (
        <History key={other.id} {...other} title="Another list" />
      ))}
      {previous && <History id={previous.id} online={false} title="Your previous list" />}
    </>
  );
}

createRoot(document.querySelector("main")).render(
  <Room>
    <List />
  </Room>,
);
