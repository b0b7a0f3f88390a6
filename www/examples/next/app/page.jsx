"use client"
import { useTransition } from "react"
import { useRouter } from "next/navigation"
import { createList } from "./lists.js"

export default function Home() {
  const router = useRouter()
  const [isCreating, start] = useTransition()
  const create = () => start(() => createList(router.push))
  return <button disabled={isCreating} onClick={create}>New list</button>
}
