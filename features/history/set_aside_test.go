package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
)

var errKilled = errors.New("killed")

// mortalStore fails all changes after some have succeeded.
type mortalStore struct {
	destination.Store
	left int
}

func (s *mortalStore) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	s.left--
	if s.left < 0 {
		return errKilled
	}
	return s.Store.Put(ctx, name, contentType, write)
}

func (s *mortalStore) Remove(ctx context.Context, name string) error {
	s.left--
	if s.left < 0 {
		return errKilled
	}
	return s.Store.Remove(ctx, name)
}

func manifestWith(number int64, files ...string) *manifest.Manifest {
	m := &manifest.Manifest{Hub: "h", Source: history.Devices, Number: number, Writer: "w"}
	for _, id := range files {
		m.Files = append(m.Files, manifest.File{Name: "date=2030-01-02/part-11074e9a-000000000001-" + id + ".parquet"})
	}
	return m
}

// putNamed stores a file whose content is its name.
func putNamed(ctx context.Context, to destination.Store, f *manifest.File) error {
	return to.Put(ctx, "devices/"+f.Name, "", func(w io.Writer) error {
		_, err := io.WriteString(w, f.Name)
		return err
	})
}

func TestAnInterruptedReplacementLosesNeitherHistory(t *testing.T) {
	for name, backedUp := range map[string]*manifest.Manifest{"by a backup": manifestWith(5, "old", "both"), "by nothing": nil} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for changes := range 20 {
				if isDone := replaceWithKill(t, backedUp, changes); isDone {
					return
				}
			}
			t.Error("the replacement does not end")
		})
	}
}

// replaceWithKill checks a replacement that is killed after some changes and then repeated. It reports whether the
// first run has ended before the kill.
func replaceWithKill(t *testing.T, backedUp *manifest.Manifest, changes int) bool {
	ctx, folder := t.Context(), destination.NewFolder(destination.FolderOptions{Root: t.TempDir()})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("with a kill after %d changes: %v", changes, err)
		}
	}

	survivor := manifestWith(9, "both", "new")
	must(errors.Join(putNamed(ctx, folder, &survivor.Files[0]), putNamed(ctx, folder, &survivor.Files[1])))
	must(manifest.NewStore(folder, "h").Publish(ctx, survivor))

	replace := func(location destination.Store) error {
		r := replacement{
			keeper: &keeper{location: location, store: manifest.NewStore(location, "h")},
			source: history.Devices, at: time.Date(2030, 1, 3, 0, 0, 0, 0, time.UTC), backedUp: backedUp,
			fetch: func(ctx context.Context, f *manifest.File) (bool, error) { return true, putNamed(ctx, location, f) },
		}
		return r.run(ctx)
	}
	first := replace(&mortalStore{Store: folder, left: changes})
	must(replace(folder))

	must(checkHistory(ctx, folder.Locate("_set-aside/20300103T000000Z"), survivor))
	must(checkHistory(ctx, folder.Locate(""), backedUp))

	if m, _, _ := manifest.NewStore(folder, "h").Load(ctx, history.Devices); m != nil && !slices.Contains(m.Retired, survivor.Files[1].Name) {
		must(errors.New("the newer file would stay in the folder of its day"))
	}
	return first == nil
}

// checkHistory returns an error unless a folder has the history of a manifest, which may be nil.
func checkHistory(ctx context.Context, dir string, want *manifest.Manifest) error {
	store := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: dir}), "h")
	got, _, err := store.Load(ctx, history.Devices)
	switch {
	case err != nil:
		return err
	case got == nil && want == nil:
		return store.CheckEmpty(ctx, history.Devices, "")
	case got == nil || want == nil || !slices.Equal(got.Files, want.Files):
		return fmt.Errorf("%s has %v, want %v", dir, got, want)
	}

	for _, f := range got.Files {
		if content, err := os.ReadFile(store.Locate(history.Devices, f.Name)); string(content) != f.Name {
			return fmt.Errorf("%s has %q in %s: %w", dir, content, f.Name, err)
		}
	}
	return nil
}
