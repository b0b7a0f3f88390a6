//go:build !live

package www

import (
	"embed"
	"io/fs"
	"sync"

	"tabraft/www/internal/site"
)

// The directory always exists, since dist/.gitkeep is in git.
//
//go:embed all:dist
var embedded embed.FS

// Site returns the embedded site.
var Site = sync.OnceValue(func() *site.Site {
	dist, err := fs.Sub(embedded, "dist")
	if err != nil {
		panic(err) // "dist" is a valid path, which is all that Sub checks
	}
	return site.New(dist)
})
