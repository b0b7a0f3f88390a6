//go:build live

package www

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"tabraft/www/internal/site"
)

const dist = "www/dist"

var (
	mu     sync.Mutex // guards the variables below
	packed time.Time  // when www/dev/pack wrote the files that the variable latest serves
	latest *site.Site
)

// Site returns the site in www/dist, and reloads it whenever www/dev/pack has rewritten that folder.
func Site() *site.Site {
	mu.Lock()
	defer mu.Unlock()
	info, err := os.Stat(filepath.Join(dist, site.Written))
	if latest == nil || err == nil && !info.ModTime().Equal(packed) {
		latest = site.New(os.DirFS(dist))
		if err == nil {
			packed = info.ModTime()
		}
	}
	return latest
}
