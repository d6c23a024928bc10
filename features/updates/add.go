package updates

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/features/updates/updateapi"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
)

// Add stores an image, and returns false if the image already existed with the same content. It
// takes three steps:
//
//  1. Refuse what can be refused before the content arrives.
//  2. Stream the content to a blob. The blob appears only if the content passes all checks.
//  3. Write the entry in a transaction of the settings, which decides between concurrent uploads.
//
// A new image gets a blob with a random name. With a name that followed from the version or the
// hash, a concurrent upload could overwrite the winner's blob, and a concurrent Delete could remove
// the blob of the image that is added next. An upload of a known image replaces that image's blob,
// which repairs a missing or damaged file.
//
// A new blob has a marker during steps 2 and 3, so that reclaim can find the blob after a crash.
func (c *Catalog) Add(ctx context.Context, u updateapi.Upload, a device.Audit) (image campaign.Image, created bool, err error) {
	in, err := c.newIntake(u)
	if err != nil {
		return image, false, err
	}
	if in.known, err = c.current(ctx, u.Name, u.Version); err != nil {
		return image, false, err
	}
	e := in.entry
	switch {
	case in.known == nil:
		values, _ := c.o.Settings.WithPrefix(keyPrefix)
		e.Blob, err = newBlobName(e), checkRoom(values)
	case u.Size >= 0 && u.Size != in.known.Size:
		err = otherContent(in.known)
	default:
		e.Blob = in.known.Blob
	}
	if err != nil {
		return image, false, err
	}
	c.reclaim(ctx)
	isNew := in.known == nil
	if isNew {
		if err := c.mark(ctx, e.Blob); err != nil {
			return image, false, in.explain(err)
		}
	}
	if err := c.blobs.Write(ctx, e.Blob, in, u.Size); err != nil {
		if isNew && (e.Size == 0 || c.abandon(ctx, e.Blob)) {
			c.unmark(ctx, e.Blob)
		}
		return image, false, in.explain(err)
	}
	// The blob is stored, so a client that disconnects now must not leave the blob without its entry.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	e.Added = c.o.Now().UTC()
	stored, err := c.record(ctx, e, !isNew, a)
	if c.removeUnlessNamed(ctx, e) && isNew {
		c.unmark(ctx, e.Blob)
	}
	if err != nil {
		return image, false, err
	}
	return stored.image(), isNew && stored.Blob == e.Blob, nil
}

// abandon removes the remains of a new blob that could not be written, even if ctx has ended. It
// reports whether it succeeded.
func (c *Catalog) abandon(ctx context.Context, blob string) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if err := c.blobs.Abandon(ctx, blob); err != nil {
		c.o.Logger.Warn("cannot remove the remains of a failed upload from the storage account; the partial firmware image keeps using space", "blob", blob, "err", err)
		return false
	}
	return true
}

var unsafeInBlobName = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// newBlobName returns a unique name by which an operator can recognize the image.
func newBlobName(e *entry) string {
	return e.Name + "/" + e.Version + "/" + strings.ToLower(rand.Text()[:10]) + "-" + unsafeInBlobName.ReplaceAllString(e.FileName, "_")
}

// record writes the entry of an uploaded image, and returns the entry that is stored afterwards.
// The flag repair says that the image existed when its upload began.
func (c *Catalog) record(ctx context.Context, uploaded *entry, repair bool, a device.Audit) (stored *entry, err error) {
	key := keyOf(uploaded.Name, uploaded.Version)
	err = c.o.Settings.Transact(ctx, func(values map[string][]byte) (_ []settings.Entry, err error) {
		if stored, err = parseEntry(values[key]); err != nil {
			return nil, err
		}
		action := "put"
		switch {
		case stored == nil && repair: // Delete may remove the blob at any moment.
			return nil, fmt.Errorf("%w: the update %s was deleted during the upload; add it again", rest.ErrConflict, uploaded)
		case stored == nil:
			stored, action = uploaded, "create"
			if err := checkRoom(values); err != nil {
				return nil, err
			}
		case stored.SHA256 != uploaded.SHA256:
			return nil, otherContent(stored)
		case uploaded.Signer == "" && (uploaded.Signature == nil || bytes.Equal(uploaded.Signature, stored.Signature)):
			return nil, nil // The upload adds nothing to what is known about the signature.
		default:
			stored.Signature, stored.Signer = uploaded.Signature, uploaded.Signer
		}
		value, err := json.Marshal(stored)
		if err != nil || bytes.Equal(value, values[key]) {
			return nil, err
		}
		return []settings.Entry{{Key: key, Value: value, Audit: stored.audit(action, a)}}, nil
	})
	return stored, err
}

// removeUnlessNamed deletes an uploaded blob if the image's entry does not name it, and reports whether
// the blob is now either named or gone. The empty transaction fences a commit whose outcome is unknown,
// so that commit cannot name the blob later.
func (c *Catalog) removeUnlessNamed(ctx context.Context, uploaded *entry) bool {
	key := keyOf(uploaded.Name, uploaded.Version)
	named := func(value []byte) bool {
		e, err := parseEntry(value)
		return err != nil || e != nil && e.Blob == uploaded.Blob
	}
	keep := named(c.o.Settings.Get(key))
	if keep {
		return true
	}
	err := c.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		keep = named(values[key])
		return nil, nil
	})
	if err != nil {
		c.o.Logger.Warn("cannot tell whether an update was added; if 'gemello update list' does not show it, you can delete its file",
			"update", uploaded.String(), "blob", uploaded.Blob, "err", err)
		return false
	}
	return keep || c.removeBlob(ctx, uploaded.Blob)
}

func checkRoom(values map[string][]byte) error {
	images := 0
	for key := range values {
		if strings.HasPrefix(key, keyPrefix) {
			images++
		}
	}
	if images >= maxImages {
		return fmt.Errorf("the hub has reached its limit of %d update images; delete an image first%.0w", maxImages, rest.ErrConflict)
	}
	return nil
}

func otherContent(known *entry) error {
	return fmt.Errorf("%w: the update %s already exists with different content (%d bytes, SHA-256 %s); choose a new version",
		rest.ErrConflict, known, known.Size, known.SHA256)
}

// explain converts the error of a failed write to an error that the API shows to its client.
func (in *intake) explain(err error) error {
	if in.refusal != nil {
		return in.refusal
	}
	switch {
	case errors.Is(err, sharing.ErrNotShared):
		return fmt.Errorf("cannot store the update %s because %w%.0w", in.entry, err, rest.ErrConflict)
	case errors.Is(err, store.ErrTooLarge):
		return fmt.Errorf("%w: %w; raise files.max_file", device.ErrTooLarge, err)
	case errors.Is(err, store.ErrQuota):
		return fmt.Errorf("%w; delete images or files, or raise files.max_total%.0w", err, rest.ErrConflict)
	case errors.Is(err, disk.ErrFull), disk.IsFull(err):
		return fmt.Errorf("cannot store the update %s: %w%.0w", in.entry, err, rest.ErrConflict)
	}
	return fmt.Errorf("%w: cannot store the update %s: %w", device.ErrUnavailable, in.entry, err)
}
