package admission

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
)

// Uploads let devices put files somewhere, and tell services of them.
//
// A correlation id carries all that is to be known of an upload, under a signature: any node
// takes it back, also one that was started meanwhile. What a process remembers beside is how many
// uploads a device has open, and which ids were used, until they expire.
type Uploads struct {
	Files *files.Files
	Key   []byte // the hub's, of which that for the ids is made
	// Host is where clients find the endpoint who came by the host given.
	Host func(asked string) string
	// Time is how long a device has for an upload, NoticeTTL how long a service for its notice.
	Time, NoticeTTL time.Duration
	Now             func() time.Time

	book uploadBook
}

// correlate makes an id: a signature, when it expires, a number, and the file's name behind that
// of the device.
func (u *Uploads) correlate(deviceID, name string, expires time.Time) (string, [16]byte) {
	b := make([]byte, 16, 16+8+8+len(name))
	b = binary.BigEndian.AppendUint64(b, uint64(expires.Unix()))
	b = append(b, make([]byte, 8)...)
	rand.Read(b[24:32])
	b = append(b, name...)
	id := u.sign(deviceID, b[16:])
	copy(b, id[:])
	return base64.RawURLEncoding.EncodeToString(b), id
}

func (u *Uploads) sign(deviceID string, b []byte) (id [16]byte) {
	h := hmac.New(sha256.New, u.Key)
	fmt.Fprintf(h, "gemello upload\n%s\n", deviceID)
	h.Write(b)
	copy(id[:], h.Sum(nil))
	return id
}

// read takes an id apart that this hub gave the device.
func (u *Uploads) read(deviceID, text string) (id [16]byte, name string, expires time.Time, err error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil || len(b) < 33 {
		return id, "", expires, https.ErrCorrelation
	}
	id = u.sign(deviceID, b[16:])
	if !hmac.Equal(id[:], b[:16]) {
		return id, "", expires, https.ErrCorrelation
	}
	expires = time.Unix(int64(binary.BigEndian.Uint64(b[16:])), 0)
	if !u.Now().Before(expires) {
		return id, "", expires, fmt.Errorf("%w (at %s); request a new upload URL and upload the file again", https.ErrCorrelationLate, expires.UTC().Format(time.RFC3339))
	}
	return id, string(b[32:]), expires, nil
}

// BeginUpload implements https.Device.
func (r *request) BeginUpload(_ context.Context, name string) (https.Upload, error) {
	u := r.uploads
	if u == nil {
		return https.Upload{}, https.ErrNoEndpoint
	}
	if err := r.Limiter.post(r.ref.String(), 1); err != nil {
		return https.Upload{}, err
	}
	binding, err := r.binding()
	if err != nil {
		return https.Upload{}, err
	}
	now := u.Now()
	expires := now.Add(u.Time)
	g, err := u.Files.GrantUpload(u.Host(r.host), r.ref.Device+"/"+name, binding, expires)
	if errors.Is(err, store.ErrName) {
		return https.Upload{}, fmt.Errorf("%w: %w", ingest.ErrInvalid, err)
	}
	if errors.Is(err, sharing.ErrNotShared) {
		return https.Upload{}, fmt.Errorf("%w: %w", https.ErrNoEndpoint, err)
	}
	if err != nil {
		return https.Upload{}, err
	}
	text, id := u.correlate(r.ref.Device, name, expires)
	if err := u.book.begin(upload{id, strings.Clone(r.ref.Device), expires}, now); err != nil {
		return https.Upload{}, err
	}
	return https.Upload{CorrelationID: text, Host: g.Host, Container: g.Container, Blob: g.Blob, Token: g.Query}, nil
}

// EndUpload implements https.Device.
func (r *request) EndUpload(ctx context.Context, e https.UploadEnd) error {
	u := r.uploads
	if u == nil {
		return https.ErrNoEndpoint
	}
	id, name, expires, err := u.read(r.ref.Device, e.CorrelationID)
	if err != nil {
		return err
	}
	this := upload{id, strings.Clone(r.ref.Device), expires}
	if !u.book.claim(this, u.Now()) {
		return https.ErrCorrelation
	}
	if e.Success {
		err = r.tell(ctx, r.ref.Device+"/"+name)
	} else {
		r.logger.Info("a device could not upload a file", "device", r.ref.Device, "file", name, "status", e.Code, "why", e.Description)
	}
	u.book.finish(this, err == nil)
	return err
}

// tell queues the notice of a file.
func (r *request) tell(ctx context.Context, blob string) error {
	u := r.uploads
	// The correlation id may come from a node of an earlier build, which checked less.
	if err := u.Files.CheckName(blob); err != nil {
		return fmt.Errorf("%w: %w", ingest.ErrInvalid, err)
	}
	i, err := u.Files.Stat(ctx, blob)
	if errors.Is(err, fs.ErrNotExist) {
		// The upload may have gone to another node before the nodes found out that they share no files.
		if err := u.Files.CheckWrite(); err != nil {
			return fmt.Errorf("%w: %w", https.ErrNoEndpoint, err)
		}
		return fmt.Errorf("%w: %.200q; upload the file before sending the upload notification", https.ErrNoFile, blob)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	n := device.FileNotice{DeviceID: r.ref.Device, BlobURI: u.Files.Locate(u.Host(r.host), blob).URI(), BlobName: blob, Size: i.Size, Updated: i.Modified}
	return IngestError(r.node.NotifyFile(ctx, n, u.NoticeTTL, r.audit()))
}
