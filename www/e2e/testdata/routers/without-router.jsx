import { createRoot } from "react-dom/client";
import { RoomProvider } from "tabraft/react";
import { Links } from "./links.jsx";

createRoot(document.querySelector("main")).render(
  <RoomProvider invitation>
    <Links />
  </RoomProvider>,
);
