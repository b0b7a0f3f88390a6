// The links of a room walk, below <RoomProvider invitation>. window.shown is the name of the page's room.

"use client";

import { useRoom } from "tabraft/react";

export function Links() {
  const { cluster, newRoom } = useRoom();
  Object.assign(globalThis, { cluster, shown: cluster?.state().room.name });
  return (
    <nav>
      <a id="link" href="results">
        link
      </a>
      <a id="private" href="./?p" rel="noreferrer">
        no referrer
      </a>
      <a id="blank" href="./" target="_blank">
        new tab
      </a>
      <a id="static" href="static">
        no provider
      </a>
      <a id="rules" href="#rules">
        anchor
      </a>
      <button id="script" onClick={() => open("results", "_blank", "noopener")}>
        script
      </button>
      <button id="new" onClick={newRoom}>
        new room
      </button>
      <span id="text">text</span>
    </nav>
  );
}
