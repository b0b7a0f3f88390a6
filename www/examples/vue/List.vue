<script setup>
import { ref, shallowRef, watchEffect } from "vue"
import { openList } from "./open-list.js"

const props = defineProps(["name"])
const list = shallowRef({}), item = ref("")
watchEffect((onCleanup) => onCleanup(openList(props.name, (next) => list.value = next)))

function submit() {
  list.value.add(item.value)
  item.value = ""
}
</script>

<template>
  <p v-if="list.link">Invite others with <output>{{ list.link }}</output></p>
  <p role="status">{{ list.reason }}</p>
  <form v-if="list.ready" @submit.prevent="submit">
    <ul><li v-for="text in list.items">{{ text }}</li></ul>
    <input name="item" aria-label="Item" required v-model="item"> <button :disabled="list.stale">Add</button>
  </form>
  <p v-else-if="!list.reason">Loading…</p>
</template>
