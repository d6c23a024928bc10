package history

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/features/history/statusapi"
)

const (
	maxDamagedFiles = 20
	// damageShown is how long a file counts as damaged after a query has failed to read it. The node
	// does not learn that an operator has restored the file, or that the file has expired.
	damageShown = time.Hour
)

// damage remembers the files that queries on this node could not read. The zero value is ready for use.
type damage struct {
	mu    sync.Mutex
	files map[string]finding // by path or URL
}

type finding struct {
	source string
	at     time.Time
}

func (d *damage) note(source, file string, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.files == nil {
		d.files = map[string]finding{}
	}
	if _, known := d.files[file]; known || len(d.files) < maxDamagedFiles {
		d.files[file] = finding{source, now}
	}
}

// forget drops the files of a history that was deleted.
func (d *damage) forget(source string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.files, func(_ string, f finding) bool { return f.source == source })
}

func (d *damage) problems(now time.Time) (list []statusapi.Problem) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.files, func(_ string, f finding) bool { return now.Sub(f.at) >= damageShown })
	for _, file := range slices.Sorted(maps.Keys(d.files)) {
		list = append(list, damagedFile(d.files[file].source, file))
	}
	return list
}
