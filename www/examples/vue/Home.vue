<script setup>
import { ref } from "vue"
import { useRouter } from "vue-router"
import { createList } from "./lists.js"

const router = useRouter(), isCreating = ref(false)
async function create() {
  isCreating.value = true
  await createList(router.push)
  isCreating.value = false
}
</script>

<template><button :disabled="isCreating" @click="create">New list</button></template>
