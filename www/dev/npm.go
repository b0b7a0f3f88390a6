package main

import (
	"errors"
	"os"
)

// nodeModules are the packages of the front end's manifest. Only linters, tests and `make vendor` need them.
var nodeModules = &artifact{
	name: "node_modules", doing: "installing www/node_modules",
	inputs:  []string{"www/package.json", "www/package-lock.json"},
	outputs: []string{"www/node_modules/.package-lock.json"},
	step: func(sh *shell) error {
		if !isInstalled("npm") {
			return errors.New("this needs npm: install Node (https://nodejs.org)")
		}
		return sh.in("www").run("npm", "ci", "--include=dev", "--prefer-offline", "--no-audit", "--no-fund",
			"--loglevel=error")
	},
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

// vendor generates the committed bundles in www/vendor.
func vendor(sh *shell) error {
	if err := sh.build(nodeModules); err != nil {
		return err
	}
	return sh.run("go", "run", "./www/dev/bundle")
}
