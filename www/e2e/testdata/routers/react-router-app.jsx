// The provider is in the layout, which a navigation does not render again.

import { createRoot } from "react-dom/client";
import { createBrowserRouter, Outlet } from "react-router";
import { RouterProvider } from "react-router/dom";
import { RoomProvider } from "tabraft/react";
import { Controls } from "./controls.jsx";
import { Links } from "./links.jsx";
import { Writer } from "./writer.jsx";

const element = (
  <RoomProvider invitation options={{ signal: "http://localhost:8080/", quorum: "dynamic" }}>
    <Links />
    <Controls />
    <Outlet />
  </RoomProvider>
);
const children = ["/", "/results", "/routed"].map((path) => ({ path, element: <Writer key={path} followsAddress /> }));
createRoot(document.querySelector("main")).render(
  <RouterProvider router={createBrowserRouter([{ element, children }])} />,
);
