package main

import (
	"cmp"
	"errors"
	"os"
)

// nodeModules are the packages of the front end's manifest. Only linters, tests and `make vendor` need them.
var nodeModules = &artifact{
	name: "node_modules", doing: "installing www/node_modules",
	inputs:  []string{"www/package.json", "www/package-lock.json"},
	outputs: []string{"www/node_modules/.package-lock.json"},
	step:    func(sh *shell) error { return sh.installLocked("www") },
}

// frameworks are the packages for the nightly tests with Next.js, SvelteKit, Vue, react-router 8 and TypeScript 7.
// react-router 8 asks for Node 22, but the tests only bundle it for a browser, which Node 20 can do.
var frameworks = &artifact{
	name: "frameworks", doing: "installing the frameworks into build/frameworks",
	inputs:  []string{"www/e2e/testdata/routers/package.json", "www/e2e/testdata/routers/package-lock.json"},
	outputs: []string{"build/frameworks/node_modules/.package-lock.json"},
	step: func(sh *shell) error {
		for _, name := range []string{"package.json", "package-lock.json"} {
			text, err := os.ReadFile("www/e2e/testdata/routers/" + name)
			if err := cmp.Or(err, writeFile("build/frameworks/"+name, string(text))); err != nil {
				return err
			}
		}
		return sh.installLocked("build/frameworks")
	},
}

// installLocked installs the packages of a folder's lock file.
func (sh *shell) installLocked(folder string) error {
	if !isInstalled("npm") {
		return errors.New("this needs npm: install Node (https://nodejs.org)")
	}
	// With --prefer-offline, npm would look for an updated package's version in its outdated cache, and fail.
	return sh.in(folder).run("npm", "ci", "--include=dev", "--no-audit", "--no-fund", "--loglevel=error")
}

// linkPackage lets tests and examples in www import "tabraft". The manifest cannot declare this link, because npm would
// then compile the package during every installation.
func linkPackage() error {
	const link = "www/node_modules/tabraft"
	if exists(link) {
		return nil
	}
	return os.Symlink("../..", link)
}

// vendor generates the committed bundles in www/vendor and www/test/vendor.
func vendor(sh *shell) error {
	if err := sh.build(nodeModules); err != nil {
		return err
	}
	return sh.run("go", "run", "./www/dev/bundle")
}
