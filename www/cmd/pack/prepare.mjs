// npm runs this script when tabraft is installed from a Git URL: see package.json. The repository has only the sources,
// so the script builds the package. Release tags include the built files, and do not need it.

import { spawnSync } from "node:child_process";

if (spawnSync("go", ["version"]).status !== 0) {
  console.error(`
tabraft has to be built here, and this computer lacks go.
Without it, install a release: its tag behind the address, as in
npm install --allow-git=root git+https://HOST/tabraft.git#v1.0.0,
or the file tabraft-1.0.0.tgz of a release. To build it, install Go (https://go.dev/dl).
`);
  process.exit(1);
}
// Settings for other projects, such as GOOS, must not apply to the build tool.
const host = spawnSync("go", ["env", "GOHOSTOS", "GOHOSTARCH"], { encoding: "utf8" }).stdout.split(/\s+/);
const settings = { GO111MODULE: "on", GOWORK: "off", GOOS: host[0], GOARCH: host[1], GOFLAGS: "-buildvcs=false" };
const env = { ...process.env, ...settings };
process.exit(spawnSync("go", ["run", "./www/dev", "npm-files"], { stdio: "inherit", env }).status ?? 1);
