import { join } from "tabraft"

// storage is your application's name.
// With the quorum "host", only the browser that created the list votes.
const options = { storage: "lists", signal: "http://localhost:8080/", quorum: "host" }

// The options of join() for a list. The name "new" would create a room, so it must not come from the route.
export const optionsFor = (name) => ({ ...options, room: name === "new" ? "" : name })

// Creates a room, and calls navigate() with its path. That can fail, as when the network is lost during the download.
export async function createList(navigate) {
  try {
    const cluster = await join({ ...options, room: "new" })
    const { name } = cluster.state().room
    await cluster.leave() // the list's page joins for itself
    await navigate(`/lists/${name}`)
  } catch (error) {
    alert(`The list was not created. ${error}`)
  }
}

// The list is a state machine, whose actions are the new items.
export const rules = { version: 1, initial: [], reduce: (items, item) => [...items, item] }

// An invitation that is pasted into an open list changes only the fragment, which loads nothing by itself.
globalThis.addEventListener?.("hashchange", () => location.hash.startsWith("#room=") && location.reload())
