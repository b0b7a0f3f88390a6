import { join } from "tabraft"
import { optionsFor, rules } from "./lists.js"

// Joins a list's room, and calls show() after each change. Returns a function that leaves the room.
export function openList(name, show) {
  let list, adding, isOpen = true
  const add = (item) => { adding = list.dispatch(item).catch(() => alert(`Your item was not confirmed: ${item}`)) }
  function follow(cluster) {
    list = cluster.machine("items", rules)
    const update = () => show({ ...list.status, items: list.state, link: cluster.state().room.link, add })
    list.subscribe(update)
    list.onStatus(update)
  }
  function fail({ code, message }) {
    show({ reason: code === "link" ? "You need an invitation to this list. Copy all of it." : message })
  }
  show({})
  const joining = join(optionsFor(name))
  joining.then((cluster) => isOpen && follow(cluster), (error) => isOpen && fail(error))
  return async () => {
    isOpen = false
    list?.close()
    await adding // leave() does not wait for writes
    await joining.then((cluster) => cluster.leave(), () => {})
  }
}
