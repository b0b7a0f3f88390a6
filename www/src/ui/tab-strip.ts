// The tab's title and icon. With several tabs in one window, they show which server is which, and
// which one leads.

import type { Role } from "../client/api";
import { h } from "./dom";
import { roleName } from "./labels";

let shown = "";

// A frozen tab has released its server, whose name and star may soon be another tab's.
document.addEventListener("freeze", () => shown && showWithoutServer("(paused) tabraft"));
document.addEventListener("resume", () => shown && showWithoutServer("tabraft"));

function showWithoutServer(title: string): void {
  shown = title;
  show(title, "stopped", 0);
}

/** Shows a server's name and role in the browser's tab strip, with an icon in the color of its term. */
export function showInTabStrip(state: { name: string; role: Role; term: number; room: { name: string } }): void {
  const now = `${state.name} ${state.role} ${state.term} ${state.room.name}`;
  if (now === shown) return;
  shown = now;
  const role = state.role === "leader" ? "★ " : state.role === "follower" ? "" : `(${roleName(state.role)}) `;
  show(`${role}${state.name} · ${state.room.name} · tabraft`, state.role, state.term);
}

function show(title: string, role: Role, term: number): void {
  document.querySelector("title")!.translate = false;
  document.title = title;
  const icon = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
  if (!icon) return;
  icon.type = "image/svg+xml";
  icon.href = `data:image/svg+xml,${encodeURIComponent(drawIcon(role, colorOf(term)))}`;
}

/** Returns a term's color from the style sheet. */
function colorOf(term: number): string {
  const probe = h("i", { "data-tint": term % 6 });
  probe.style.color = "var(--term)";
  document.body.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/** Draws the icon like the server on the ring: solid for the leader, gray for a stopped server. */
function drawIcon(role: Role, color: string): string {
  const inside =
    role === "leader"
      ? '<path d="M16 6.5l2.9 6.2 6.6.8-4.9 4.6 1.3 6.6-5.9-3.3-5.9 3.3 1.3-6.6-4.9-4.6 6.6-.8z" fill="#fff"/>'
      : role === "stopped"
        ? '<path d="M10.5 10.5l11 11m0-11l-11 11" stroke="#fff" stroke-width="3.5"/>'
        : '<circle cx="16" cy="16" r="9" fill="#fff"/>';
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><circle cx="16" cy="16" r="15" fill="${
    role === "stopped" ? "#7a8694" : color
  }"/>${inside}</svg>`;
}
