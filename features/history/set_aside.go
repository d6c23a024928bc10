package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/persistence/destination"
)

const (
	// asideDir has the histories that restores have replaced, each in a folder with the layout of a location.
	asideDir = "_set-aside/"

	parquetType = "application/vnd.apache.parquet"
	copyBytes   = 4 << 20 // each read from a bucket is a request
)

// replacement gives a source the history of a backup, and sets the history aside that the location has.
//
// # Steps
//
//  1. If the location has a file that the backup lacks, all files and manifests of the source are copied aside.
//  2. The files of the backup are stored, unless the location has them intact.
//  3. The backup's manifest is published with the greatest number. It retires the other files, so the recorder
//     removes them. Without a manifest, the files that were copied aside are removed.
//
// The location's own history counts until step 3, so a replacement that is interrupted can be run again. A bucket
// cannot rename, and moving the files one by one would leave a history that is whole in neither place.
type replacement struct {
	*keeper
	source string
	at     time.Time // names the folder in asideDir

	backedUp *manifest.Manifest // nil leaves the source without a history
	// fetch stores the backup's copy of a file at the location. It reports false if the backup has no intact copy.
	fetch func(context.Context, *manifest.File) (bool, error)
}

// run replaces the history. The recorder must not be writing the source.
func (r *replacement) run(ctx context.Context) error {
	present, _, err := r.store.Load(ctx, r.source)
	if err != nil && !manifest.IsLost(err) {
		return err // such as for the history of another hub
	}
	names, err := r.namesAtLocation(ctx)
	if err != nil {
		return err
	}

	if r.backedUp == nil {
		return r.clear(ctx, names)
	}

	others := r.otherFiles(present, names)
	if len(others) > 0 {
		if err := r.copyAside(ctx, names); err != nil {
			return err
		}
	}

	for i := range r.backedUp.Files {
		f := &r.backedUp.Files[i]
		err := r.store.Verify(ctx, r.source, f)
		if manifest.IsFileLost(err) {
			_, err = r.fetch(ctx, f) // a file that is in neither place becomes a problem of its own
		}
		if err != nil {
			return err
		}
	}
	return r.store.Publish(ctx, r.successor(present, names, others))
}

// namesAtLocation returns the names of the source's files, followed by those of its manifests.
func (r *replacement) namesAtLocation(ctx context.Context) ([]string, error) {
	folder := manifest.Folder(r.source)
	listed, err := r.location.List(ctx, folder)

	var files, manifests []string
	for _, f := range listed {
		name := strings.TrimPrefix(f.Name, folder)
		if _, isFile := manifest.ParseFileName(name); isFile {
			files = append(files, name)
		} else if manifest.NumberOf(name) > 0 {
			manifests = append(manifests, name)
		}
	}
	return append(files, manifests...), err
}

// otherFiles returns those names that belong to the present history, but not to that of the backup. Without a
// present manifest, any file may belong to it.
func (r *replacement) otherFiles(present *manifest.Manifest, names []string) []string {
	listedBy := func(m *manifest.Manifest) map[string]bool {
		listed := map[string]bool{}
		for i := 0; m != nil && i < len(m.Files); i++ {
			listed[m.Files[i].Name] = true
		}
		return listed
	}
	isPresent, isBackedUp := listedBy(present), listedBy(r.backedUp)

	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		isLeftOver := present != nil && !isPresent[name]
		return manifest.NumberOf(name) > 0 || isBackedUp[name] || isLeftOver
	})
}

// copyAside is step 1.
func (r *replacement) copyAside(ctx context.Context, names []string) error {
	folder := manifest.Folder(r.source)
	aside := asideDir + r.at.UTC().Format("20060102T150405Z") + "/" + folder

	// An interrupted replacement has the better copies, because its step 2 may have changed the location.
	listed, err := r.location.List(ctx, aside)
	if err != nil {
		return err
	}
	for _, name := range names {
		_, isCopied := slices.BinarySearchFunc(listed, aside+name, func(f destination.Info, name string) int { return strings.Compare(f.Name, name) })
		if isCopied {
			continue
		}
		if err := copyFile(ctx, r.location, folder+name, r.location, aside+name); err != nil {
			return fmt.Errorf("cannot set the history in %s aside: %w", r.location.Locate(folder), err)
		}
	}

	r.hasAside.Store(true)
	return nil
}

// clear is steps 1 and 3 for a backup without a manifest. The manifests go last, because files without them would stop
// the recorder.
func (r *replacement) clear(ctx context.Context, names []string) error {
	if hasFiles := len(names) > 0 && manifest.NumberOf(names[0]) == 0; hasFiles {
		if err := r.copyAside(ctx, names); err != nil {
			return err
		}
	}

	for _, name := range names {
		if err := r.location.Remove(ctx, manifest.Folder(r.source)+name); err != nil {
			return err
		}
	}
	return nil
}

// successor returns the manifest for step 3.
func (r *replacement) successor(present *manifest.Manifest, names, others []string) *manifest.Manifest {
	m := r.backedUp.Clone()
	for _, name := range names {
		if number := manifest.NumberOf(name); number >= m.Number {
			m.Number = number + 1
		}
	}

	if present != nil {
		m.Retired = append(m.Retired, present.Retired...)
	}
	for _, name := range others {
		if parsed, _ := manifest.ParseFileName(name); !parsed.Date.IsZero() {
			m.Retired = append(m.Retired, name)
		}
	}
	return m
}

func copyFile(ctx context.Context, from destination.Store, name string, to destination.Store, as string) error {
	f, err := from.Open(ctx, name)
	if err != nil {
		return err
	}

	contentType := parquetType
	if strings.HasSuffix(as, ".json") {
		contentType = "application/json"
	}
	err = to.Put(ctx, as, contentType, func(w io.Writer) error {
		plain := struct{ io.Writer }{w} // a writer's own ReadFrom would ignore the buffer
		_, err := io.CopyBuffer(plain, io.NewSectionReader(f, 0, f.Size()), make([]byte, min(f.Size()+1, copyBytes)))
		return err
	})
	return errors.Join(err, f.Close())
}

// lookForAside notes whether the location has a history that was set aside. The owner may delete it by hand.
func (k *keeper) lookForAside(ctx context.Context) {
	if listed, err := k.location.List(ctx, asideDir); err == nil { // otherwise the sources report the error
		k.hasAside.Store(len(listed) > 0)
	}
}

// DeleteSetAside implements [statusapi.Restorer].
func (k *keeper) DeleteSetAside(ctx context.Context, by device.Audit) (deleted statusapi.DeletedAside, err error) {
	end, err := k.beginRestore(ctx, "delete-set-aside", by)
	if err != nil {
		return deleted, err
	}
	defer end()

	listed, err := k.location.List(ctx, asideDir)
	for i := 0; i < len(listed) && err == nil; i++ {
		err = k.location.Remove(ctx, listed[i].Name)
		deleted.Files, deleted.Bytes = i+1, deleted.Bytes+listed[i].Size
	}
	if err != nil {
		return deleted, fmt.Errorf("cannot delete the history that was set aside: %w%.0w", err, device.ErrUnavailable)
	}

	k.hasAside.Store(false)
	return deleted, nil
}
