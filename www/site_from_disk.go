//go:build live

package www

import (
	"os"
	"path/filepath"

	"tabraft/www/internal/site"
)

// Site returns the site in the folder "site" beside the program, which www/dev/pack may change at any time.
func Site() *site.Site { return site.New(os.DirFS(filepath.Join(filepath.Dir(os.Args[0]), "site"))) }
