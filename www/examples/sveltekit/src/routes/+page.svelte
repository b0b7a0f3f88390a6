<script>
  import { goto } from "$app/navigation"
  import { createList } from "../lists.js"

  let isCreating = $state(false)
  async function create() {
    isCreating = true
    await createList(goto)
    isCreating = false
  }
</script>

<button disabled={isCreating} onclick={create}>New list</button>
