import { Items, ListRoom } from "../../List.jsx"

export default async function List({ params }) {
  const { name } = await params
  return <ListRoom name={name}><Items /></ListRoom>
}
