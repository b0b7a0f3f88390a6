// Runs a target of www/dev for npm's scripts, as the Makefile does. One of them builds the package when tabraft is
// installed from a Git URL, because only release tags include the built files.

import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

const cwd = fileURLToPath(new URL("../..", import.meta.url));
const env = { ...process.env, GO111MODULE: "off", GOWORK: "off", CGO_ENABLED: "0" };

const host = spawnSync("go", ["env", "GOHOSTOS", "GOHOSTARCH"], { env, encoding: "utf8" });
if (host.status !== 0) {
  console.error(`
tabraft has to be built here, and this computer lacks go.
Without it, install a release: its tag behind the address, as in
npm install --allow-git=root git+https://ACCOUNT/tabraft.git#v1.0.0,
or the file tabraft-1.0.0.tgz of a release. To build it, install Go (https://go.dev/dl).
`);
  process.exit(1);
}
// Settings for other projects, such as GOOS, must not apply to the build tool.
[env.GOOS, env.GOARCH] = host.stdout.split(/\s+/);
env.GOFLAGS = "-trimpath -gcflags=all=-dwarf=false";

function run(program, args, settings, output = "inherit") {
  const options = { cwd, env: { ...env, ...settings }, stdio: ["inherit", output, "inherit"] };
  const { status, stdout } = spawnSync(program, args, options);
  if (status !== 0) process.exit(status ?? 1);
  return stdout;
}

// selectgo.go explains these settings.
const selector = resolve(cwd, "build", env.GOOS === "windows" ? "selectgo.exe" : "selectgo");
run("go", ["build", "-o", selector, "www/dev/selectgo.go"], { GOPATH: resolve("/no-gopath"), GOTOOLCHAIN: "local" });
const GOTOOLCHAIN = run(selector, [], {}, "pipe").toString();
run("go", ["run", "-buildvcs=false", "./www/dev", ...process.argv.slice(2)], { GOTOOLCHAIN, GO111MODULE: "on" });
