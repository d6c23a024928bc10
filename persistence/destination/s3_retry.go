package destination

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/gemello/gemello/internal/pause"
)

// firstContact is the most patience for a server that has never answered. Its address is probably wrong.
const firstContact = 3 * time.Second

// lockWords are in the errors by which providers refuse to replace or delete an object for some time. S3 has no code
// for that.
var lockWords = regexp.MustCompile(`(?i)\blocked|object ?lock|retention|active ?hold|\bWORM\b`)

// retry repeats a request, with the reading of its answer, until it has failed for longer than the bucket's patience.
func (b *Bucket) retry(ctx context.Context, request func() error) error {
	backoff := pause.Backoff{First: 200 * time.Millisecond, Max: 5 * time.Second}
	var failing time.Time

	for {
		err := request()
		response := minio.ToErrorResponse(err)
		if err == nil || response.StatusCode != 0 {
			b.hasAnswered.Store(true)
		}
		if err == nil || !mayPass(&response) {
			return err
		}

		if failing.IsZero() {
			failing = time.Now()
		}
		patience := b.o.Patience
		if !b.hasAnswered.Load() {
			patience = min(patience, firstContact)
		}
		if time.Since(failing) >= patience || !backoff.Wait(ctx) {
			return err
		}
	}
}

// mayPass reports whether a request that has failed may succeed later.
func mayPass(r *minio.ErrorResponse) bool {
	switch r.StatusCode {
	case 0: // the connection has failed, or the answer has broken off
		return true
	case http.StatusRequestTimeout, http.StatusTooManyRequests:
		return true
	case http.StatusBadRequest:
		return r.Code == "RequestTimeout"
	}
	return r.StatusCode >= http.StatusInternalServerError && r.StatusCode != http.StatusNotImplemented
}

// classify wraps the sentinels around an error that fit the server's response.
func classify(err error, r *minio.ErrorResponse) error {
	var kind error
	switch {
	case r.Code == archivedCode:
		kind = ErrArchived
	case mayPass(r) || r.StatusCode == http.StatusNotFound:
		return err
	case lockWords.MatchString(r.Code + " " + r.Message):
		kind = errors.Join(ErrRefused, ErrLocked)
	default:
		kind = ErrRefused
	}
	return fmt.Errorf("%w%.0w", err, kind)
}
