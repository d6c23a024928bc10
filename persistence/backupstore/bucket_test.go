package backupstore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

func openMissing(context.Context) (destination.File, error) { return nil, fs.ErrNotExist }

// strictBucket is a folder that behaves like a bucket with a lock and a lifecycle rule.
type strictBucket struct {
	destination.Store
	locked   bool
	archived map[string]bool

	written []string
	opened  []string
}

func newStrictBucket(t *testing.T) (*strictBucket, Location) {
	b := &strictBucket{Store: newLocation(t).Files, archived: map[string]bool{}}
	return b, Location{b}
}

var errLocked = errors.Join(destination.ErrRefused, destination.ErrLocked)

func (b *strictBucket) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	b.written = append(b.written, name)
	if exists, _ := b.Exists(ctx, name); exists && b.locked {
		return errLocked
	}
	return b.Store.Put(ctx, name, contentType, write)
}

func (b *strictBucket) Remove(ctx context.Context, name string) error {
	if b.locked {
		return errLocked
	}
	return b.Store.Remove(ctx, name)
}

func (b *strictBucket) Open(ctx context.Context, name string) (destination.File, error) {
	b.opened = append(b.opened, name)
	if b.archived[name] {
		return nil, destination.ErrArchived
	}
	return b.Store.Open(ctx, name)
}

func (b *strictBucket) List(ctx context.Context, prefix string) ([]destination.Info, error) {
	files, err := b.Store.List(ctx, prefix)
	for i := range files {
		f := &files[i]
		f.Archived = b.archived[f.Name]

		// A file system's clock is too coarse to order the writes of a test.
		f.Modified = noon.Add(time.Duration(slices.Index(b.written, f.Name)) * time.Hour)
	}
	return files, err
}

func TestNothingIsWrittenTwiceAndNoOldListIsReadAgain(t *testing.T) {
	var catalog Catalog
	bucket, l := newStrictBucket(t)
	for range 4 {
		bucket.opened = nil
		must(t, l.Claim(t.Context(), owner))
		tidy(t, &catalog, l, write(t, l, options(map[string]string{dayFile: "day", "pki/ca.key": "key"})))
	}

	if names := slices.Sorted(slices.Values(bucket.written)); len(slices.Compact(names)) != len(bucket.written) {
		t.Errorf("the writes are %v", bucket.written)
	}
	if lists := slices.DeleteFunc(bucket.opened, func(name string) bool { return !strings.HasPrefix(name, listsFolder) }); len(lists) != 2 {
		t.Errorf("the last backup has read %v", lists)
	}
}

func TestALockedBucketGetsGoodCopiesAndANewOwner(t *testing.T) {
	var catalog Catalog
	bucket, l := newStrictBucket(t)
	bucket.locked = true
	files := map[string]string{dayFile: "decays", logFile: "is archived"}
	write(t, l, checked(0, files))

	decay(t, l.Files.Locate(objectOf(t, l, 1, dayFile)))
	bucket.archived[objectOf(t, l, 1, logFile)], bucket.archived[ownerFile] = true, true
	if got := verify(t, l, 1); len(got) != 2 {
		t.Fatalf("verify has found %v", got)
	}

	for i := range 5 {
		o := checked(2*i+2, files)
		o.Backup.Restored = noon
		if damaged := tidy(t, &catalog, l, write(t, l, o)); len(damaged) > 0 {
			t.Errorf("the backups %v are damaged", damaged)
		}
	}
	wantFiles(t, l, 1, files)
	wantFiles(t, l, 6, files)

	if err := l.Claim(t.Context(), owner); err == nil || !strings.Contains(err.Error(), "gemello-backups-1.json") {
		t.Errorf("the replaced hub: %v", err)
	}
}

func TestAnArchivedListKeepsItsObjectsAndStopsNothing(t *testing.T) {
	bucket, l := newStrictBucket(t)
	first := map[string]string{logFile: "first"}
	write(t, l, checked(0, first))
	list := load(t, l, 1).name()
	bucket.archived[list] = true

	for i := range 6 {
		if damaged := tidy(t, &Catalog{}, l, write(t, l, checked(2*i+2, map[string]string{logFile: strings.Repeat("x", i+1)}))); len(damaged) > 0 {
			t.Errorf("the backups %v are damaged", damaged)
		}
	}
	if objects, _ := l.objects(t.Context()); !slices.Equal(numbers(t, l), []int64{1, 5, 6, 7}) || len(objects) != 4 {
		t.Errorf("the backups %v stay, with %d objects", numbers(t, l), len(objects))
	}

	delete(bucket.archived, list)
	wantFiles(t, l, 1, first)
}
