<script>
  import { openList } from "../../../open-list.js"

  let { params } = $props()
  let list = $state.raw({}), item = $state("")
  const name = $derived(params.name)
  $effect(() => openList(name, (next) => list = next)) // effects run only in the browser

  function submit(event) {
    event.preventDefault()
    list.add(item)
    item = ""
  }
</script>

{#if list.link}<p>Invite others with <output>{list.link}</output></p>{/if}
<p role="status">{list.reason}</p>
{#if list.ready}
  <form onsubmit={submit}>
    <ul>{#each list.items as text}<li>{text}</li>{/each}</ul>
    <input name="item" aria-label="Item" required bind:value={item}> <button disabled={list.stale}>Add</button>
  </form>
{:else if !list.reason}
  <p>Loading…</p>
{/if}
