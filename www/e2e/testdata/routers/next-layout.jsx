import { RoomProvider } from "tabraft/react";
import { Controls } from "./controls.jsx";
import { Links } from "./links.jsx";

export default function Layout({ children }) {
  return (
    <html lang="en">
      <body>
        <RoomProvider invitation options={{ signal: "http://localhost:8080/", quorum: "dynamic" }}>
          <Links />
          <Controls />
          {children}
        </RoomProvider>
      </body>
    </html>
  );
}
