package gateway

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
	"sync"
	"time"
	"unicode"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/files"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
)

const (
	maxUploads = 10 // open ones of a device (azure-iot-wire 3.1)
	// allUploads bounds the open ones of all devices that this process knows.
	allUploads = 200_000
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

	mu    sync.Mutex // guards the following
	open  map[string][]upload
	count int
}

// upload is one that was begun here, or whose id was used here.
type upload struct {
	id      [16]byte // begins the correlation id
	expires time.Time
	used    bool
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
		return id, "", expires, fmt.Errorf("%w, at %s", https.ErrCorrelationLate, expires.UTC().Format(time.RFC3339))
	}
	return id, string(b[32:]), expires, nil
}

// note remembers an upload; false when there is no room for another open one.
func (u *Uploads) note(deviceID string, n upload) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.open == nil {
		u.open = make(map[string][]upload)
	}
	u.forgetLocked(deviceID)
	if u.count >= allUploads {
		for id := range u.open {
			u.forgetLocked(id)
		}
	}
	open := 0
	for _, o := range u.open[deviceID] {
		if !o.used {
			open++
		}
	}
	if !n.used && (open >= maxUploads || u.count >= allUploads) {
		return false
	}
	u.open[deviceID] = append(u.open[deviceID], n)
	u.count++
	return true
}

// forgetLocked drops what has expired of a device.
func (u *Uploads) forgetLocked(deviceID string) {
	list, now := u.open[deviceID], u.Now()
	kept := list[:0]
	for _, o := range list {
		if now.Before(o.expires) {
			kept = append(kept, o)
		}
	}
	u.count -= len(list) - len(kept)
	if u.open[deviceID] = kept; len(kept) == 0 {
		delete(u.open, deviceID)
	}
}

// take marks an upload as used; false when it was.
func (u *Uploads) take(deviceID string, n upload) bool {
	u.mu.Lock()
	for i, o := range u.open[deviceID] {
		if o.id == n.id {
			u.open[deviceID][i].used = true
			u.mu.Unlock()
			return !o.used
		}
	}
	u.mu.Unlock()
	// Another node began it, or this one before it was started anew.
	n.used = true
	return u.note(deviceID, n)
}

// giveBack lets a device try again what could not be done.
func (u *Uploads) giveBack(deviceID string, id [16]byte) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i, o := range u.open[deviceID] {
		if o.id == id {
			u.open[deviceID][i].used = false
		}
	}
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
	// The name becomes a line of the signed text. An external account accepts whatever fits the
	// signature, so a line feed must never be signed.
	if strings.ContainsFunc(name, unicode.IsControl) {
		return https.Upload{}, fmt.Errorf("%w: the blob name %.80q contains a control character; choose a name without any", ingest.ErrInvalid, name)
	}
	blob := r.ref.Device + "/" + name
	if err := u.Files.CheckName(blob); err != nil {
		return https.Upload{}, fmt.Errorf("%w: %w", ingest.ErrInvalid, err)
	}
	expires := u.Now().Add(u.Time)
	text, id := u.correlate(r.ref.Device, name, expires)
	if !u.note(r.ref.Device, upload{id: id, expires: expires}) {
		return https.Upload{}, fmt.Errorf("%w: %d; tell the hub how they ended", https.ErrTooManyUploads, maxUploads)
	}
	g := u.Files.Grant(u.Host(r.host), blob, "rw", expires)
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
	if !u.take(r.ref.Device, upload{id: id, expires: expires}) {
		return https.ErrCorrelation
	}
	if !e.Success {
		r.logger.Info("a device could not upload a file", "device", r.ref.Device, "file", name, "status", e.Code, "why", e.Description)
		return nil
	}
	if err := r.tell(ctx, r.ref.Device+"/"+name); err != nil {
		u.giveBack(r.ref.Device, id)
		return err
	}
	return nil
}

// tell queues the notice of a file.
func (r *request) tell(ctx context.Context, blob string) error {
	u := r.uploads
	i, err := u.Files.Stat(ctx, blob)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %.200q; send it before its notification", https.ErrNoFile, blob)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	n := device.FileNotice{DeviceID: r.ref.Device, BlobURI: u.Files.Grant(u.Host(r.host), blob, "r", u.Now()).URI(), BlobName: blob, Size: i.Size, Updated: i.Modified}
	return IngestError(r.node.NotifyFile(ctx, n, u.NoticeTTL, r.audit()))
}
