// The visitor of TestWebKitLosesItsNetworkProcess. It writes each of its observations to the console.
addEventListener("load", async () => {
  const keys = Array.from({ length: 20 }, (_, i) => `key ${i}`);
  const banner = document.querySelector("tabraft-banner");
  const until = async (holds) => {
    while (!holds()) await new Promise((next) => setTimeout(next, 50));
  };
  await until(() => window.tabraft?.state().role === "leader");
  const { tabraft } = window;

  if (performance.getEntriesByType("navigation")[0].type === "reload") {
    await tabraft.put("after", "the reload");
    const found = await tabraft.entries();
    return console.log(`reloaded: ${keys.filter((key) => found[key] !== key).length} keys are missing`);
  }
  for (const key of keys) await tabraft.put(key, key);
  console.log(`written: to ${tabraft.state().storage.kind}`);
  await until(() => banner.dataset.mood === "stopped");
  const advice = banner.textContent;
  console.log(`stopped: ${advice}`);

  document.dispatchEvent(new Event("visibilitychange")); // the screen is unlocked
  await until(() => banner.textContent !== advice);
  console.log(`returned: ${banner.textContent} (${tabraft.state().storage.error ?? "it runs again"})`);
  location.reload();
});
