// Package www holds the site and serves it.
//
// `make` runs www/dev/pack to build the pages of www/src and the manual of www/docs into dist, which is embedded here.
// dist itself is not in git. Before the first build it is empty, and the site answers with instructions.
//
// With the build tag live, which `make run` uses, the program reads a folder beside it instead, which may be repacked
// while it runs.
//
// This package is no API for other modules.
package www
