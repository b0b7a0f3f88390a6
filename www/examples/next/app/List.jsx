"use client"
import { useActionState } from "react"
import { RoomProvider, useMachine, useRoom } from "tabraft/react"
import { optionsFor, rules } from "./lists.js"

export function ListRoom({ name, children }) {
  return <RoomProvider key={name} options={optionsFor(name)}><Header />{children}</RoomProvider>
}

function Header() {
  const { link, reason } = useRoom()
  return <header>
    {link && <p>Invite others with <output>{link}</output></p>}
    <p role="status">{reason}</p>
  </header>
}

export function Items() {
  const [items, add, error, { ready, stale }] = useMachine("items", rules)
  const [, submit, isAdding] = useActionState(async (_, form) => {
    const item = form.get("item")
    await add(item).catch(() => alert(`Your item was not confirmed: ${item}`))
  }, undefined)
  if (!ready) return !error && <p>Loading…</p>
  return <form action={submit}>
    <ul>{items.map((item, i) => <li key={i}>{item}</li>)}</ul>
    <input name="item" aria-label="Item" required /> <button disabled={stale || isAdding}>Add</button>
  </form>
}
