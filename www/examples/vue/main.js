import { createApp } from "vue"
import { createRouter, createWebHistory, RouterView } from "vue-router"
import Home from "./Home.vue"
import List from "./List.vue"

const routes = [{ path: "/", component: Home }, { path: "/lists/:name", component: List, props: true }]
createApp(RouterView).use(createRouter({ history: createWebHistory(), routes })).mount("main")
