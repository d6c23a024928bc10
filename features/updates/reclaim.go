package updates

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/files"
)

const (
	// orphanAge is how long a new blob may wait for its entry. An upload needs at most cleanupTimeout
	// for that step, and the rest allows for clocks that disagree.
	orphanAge = 24 * time.Hour
	// reclaimPage limits the markers that one call of reclaim looks at.
	reclaimPage = 100
)

// markerPrefix returns how the names of this hub's markers begin. A marker is an empty blob whose name
// is this prefix and the name of a new blob. No image's name begins with an underscore.
//
// Several hubs can share a container, and only the hub that wrote a marker knows whether the upload got
// its entry. A hub that was restored from a backup does not know that either. It has the same ID but
// stored that ID at another time, which gives it another prefix.
func (c *Catalog) markerPrefix() string {
	s := c.o.Settings
	hub := sha256.Sum256(fmt.Appendf(nil, "%s %d", s.Get(settings.Hub), s.ChangedAt(settings.Hub).UnixMilli()))
	return fmt.Sprintf("_pending/%x/", hub[:8])
}

func (c *Catalog) mark(ctx context.Context, blob string) error {
	return c.blobs.Write(ctx, c.markerPrefix()+blob, strings.NewReader(""), 0)
}

func (c *Catalog) unmark(ctx context.Context, blob string) { c.removeBlob(ctx, c.markerPrefix()+blob) }

// reclaim deletes the blobs that crashed uploads have left without an entry, and their markers. It never
// deletes a blob without a marker, because the settings may come from a backup that is older than the blob.
func (c *Catalog) reclaim(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	prefix := c.markerPrefix()
	markers, err := c.blobs.List(ctx, prefix, reclaimPage)
	for i := 0; i < len(markers) && err == nil; i++ {
		if c.isOld(markers[i]) {
			err = c.reclaimBlob(ctx, strings.TrimPrefix(markers[i].Name, prefix))
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, context.Canceled) {
		c.o.Logger.Warn("cannot look for the files of interrupted uploads; partial firmware images may keep using storage space", "container", files.ImageContainer, "err", err)
	}
}

// reclaimBlob deals with the blob of an old marker.
func (c *Catalog) reclaimBlob(ctx context.Context, blob string) error {
	path := strings.Split(blob, "/")
	if len(path) != 3 { // some storage accounts also list folders
		return nil
	}
	found, err := c.blobs.List(ctx, blob, 1)
	if err != nil {
		return err
	}
	// A blob appears when its upload ends, so a young blob belongs to a slow upload that may still
	// write its entry.
	if len(found) == 0 || c.isOld(found[0]) && c.removeUnlessNamed(ctx, &entry{Name: path[0], Version: path[1], Blob: blob}) {
		c.unmark(ctx, blob)
	}
	return nil
}

func (c *Catalog) isOld(blob files.Info) bool {
	return !blob.Modified.IsZero() && c.o.Now().Sub(blob.Modified) > orphanAge
}
