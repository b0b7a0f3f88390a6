// Runs a target of www/dev for npm's scripts, as the Makefile does. One of them builds the package when tabraft is
// installed from a Git URL, because only release tags include the built files.

import { spawnSync } from "node:child_process";

const cwd = new URL("../..", import.meta.url);
const env = { ...process.env, GO111MODULE: "off", GOWORK: "off", CGO_ENABLED: "0" };

const host = spawnSync("go", ["env", "GOHOSTOS", "GOHOSTARCH"], { env, encoding: "utf8" });
if (host.status !== 0) {
  console.error(`
tabraft has to be built here, and this computer lacks go.
Without it, install a release: its tag behind the address, as in
npm install --allow-git=root git+https://HOST/tabraft.git#v1.0.0,
or the file tabraft-1.0.0.tgz of a release. To build it, install Go (https://go.dev/dl).
`);
  process.exit(1);
}
// Settings for other projects, such as GOOS, must not apply to the build tool.
[env.GOOS, env.GOARCH] = host.stdout.split(/\s+/);
env.GOFLAGS = "-trimpath -gcflags=all=-dwarf=false";

function goRun(args, output) {
  const { status, stdout } = spawnSync("go", ["run", ...args], { cwd, env, stdio: ["inherit", output, "inherit"] });
  if (status !== 0) process.exit(status ?? 1);
  return stdout;
}

env.GOTOOLCHAIN = goRun(["www/dev/selectgo.go"], "pipe").toString();
env.GO111MODULE = "on";
goRun(["-buildvcs=false", "./www/dev", ...process.argv.slice(2)], "inherit");
