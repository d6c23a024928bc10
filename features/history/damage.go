package history

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	maxDamagedFiles = 20
	// recheckPause is the pause after a file has failed a check, as a multiple of the time that the check
	// took. A large file that stays damaged thus keeps the node busy for only a small part of the time.
	recheckPause   = 20
	recheckTimeout = 5 * time.Minute
	// inspectInterval is how often the node that records compares the manifests with the location.
	inspectInterval = time.Minute
)

// damage remembers the files that this node has found missing or damaged, until it can read them again.
// The zero value is ready for use.
type damage struct {
	mu    sync.Mutex
	files map[string]finding // by path or URL
}

type finding struct {
	source       string
	vanished     bool      // the finding is about the source's whole folder
	isInNoBackup bool      // gemello history restore has looked for the file in vain
	due          time.Time // of the next check
}

func (d *damage) note(file string, f finding) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.files == nil {
		d.files = map[string]finding{}
	}
	if _, known := d.files[file]; !known && len(d.files) < maxDamagedFiles {
		d.files[file] = f
	}
}

// put is like note, but replaces what is known about the file.
func (d *damage) put(file string, f finding) {
	d.forget(file)
	d.note(file, f)
}

func (d *damage) forget(file string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.files, file)
}

func (d *damage) findings() map[string]finding {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.files)
}

// recheck drops the findings for which resolved returns true. Only one goroutine may call it.
func (d *damage) recheck(ctx context.Context, resolved func(ctx context.Context, file string, f finding) bool) {
	for file, f := range d.findings() {
		began := time.Now()
		if began.Before(f.due) {
			continue
		}
		if resolved(ctx, file, f) {
			d.forget(file)
			continue
		}

		d.mu.Lock()
		if current, known := d.files[file]; known { // a restore may have changed the finding meanwhile
			current.due = began.Add(min(recheckPause*time.Since(began), 2*recheckTimeout))
			d.files[file] = current
		}
		d.mu.Unlock()
	}
}

func (k *keeper) damageProblems() (list []statusapi.Problem) {
	files := k.damage.findings()
	for _, file := range slices.Sorted(maps.Keys(files)) {
		if f := files[file]; f.vanished {
			list = append(list, vanished(f.source, file, k.saved.HasLocation()))
		} else {
			list = append(list, damagedFile(f.source, file, k.adviceOnLoss(f)))
		}
	}
	return list
}

// resolved reports whether the files of a finding are back, or are not needed any more.
func (k *keeper) resolved(ctx context.Context, file string, f finding) bool {
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	switch {
	case !slices.ContainsFunc(k.sources(), func(s recorder.Source) bool { return s.Name == f.source }):
		return true
	case f.vanished:
		still, err := k.recorder.Vanished(ctx, f.source)
		return err == nil && !still
	}
	return k.takeBack(ctx, f.source, file) == nil
}

// takeBack returns nil if a file, given by its path or URL, is readable again or is not part of the history. The node
// that records also gives the file the corrections that have passed it by.
func (k *keeper) takeBack(ctx context.Context, source, file string) error {
	if err := k.recorder.Recheck(ctx, source, file); err != nil || source != history.Devices || !k.recording() {
		return err
	}

	files, err := k.recorder.Files()
	i := slices.IndexFunc(files, func(f manifest.File) bool { return k.store.Locate(source, f.Name) == file })
	if i < 0 {
		return err
	}
	return k.rewriting.recorrect(ctx, files[i].Arrived())
}

// recorrect applies the present corrections to the files of some arrival times, and starts the repairs for any change.
func (w *rewriter) recorrect(ctx context.Context, arrived windows.Span) error {
	facts, err := w.Facts.Load(ctx, history.Devices)
	if err != nil {
		return err
	}

	ignore := func(pastsql.Piece) error { return nil }
	return w.Rewrite(ctx, pastsql.Rewrite{
		Arrived: arrived.Common(facts.Rewritten.Span()), Prepare: ignore, Done: ignore,
		Read: func(row *history.Row, _ int64) ([]byte, error) { return w.applyListed(row) },
	})
}

// inspect looks for lost files and for files that are back, until ctx ends. It has its own goroutine,
// because reading a file can take long.
func (k *keeper) inspect(ctx context.Context) {
	var listed time.Time
	var turn int
	for pause.Tick(ctx, watchInterval) {
		k.damage.recheck(ctx, k.resolved)
		if k.recording() && time.Since(listed) >= inspectInterval {
			k.readSources(ctx)
			k.inspectMirrors(ctx, k.someMirrors(turn))
			listed, turn = time.Now(), turn+1
		}
	}
}
