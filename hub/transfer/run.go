package transfer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// saveEvery is how often a run writes down how far it is.
	saveEvery = 5 * time.Second
	// maxAttempts bounds how often containers may fail one after the other without any
	// progress. A hub that is unavailable is waited for.
	maxAttempts = 5
	maxRetry    = 30 * time.Second
	maxReason   = 1 << 10
)

// run is the work of this process on a job.
//
// It reads the record, works, and saves the record now and then. Whatever fails, the next
// attempt, or the run of another process, begins with the record as it was saved last. So
// what is done between two saves may be done again, and has to bear that.
type run struct {
	*Jobs
	name   string
	record record // with what was done since it was saved
	saved  time.Time
	cost   time.Duration // of the last save
	log    refusedLog
}

// run works on a job until it has ended, or is another run's, or ctx ends.
func (js *Jobs) run(ctx context.Context, r *record) {
	ctx, stop := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { js.watch(ctx, r.ID, stop) })
	defer watching.Wait()
	defer stop(nil)
	w := &run{Jobs: js, name: rand.Text()}
	if err := w.claim(ctx, r.ID); err != nil {
		if ctx.Err() == nil && !errors.Is(err, errOutrun) {
			js.Logger.Warn("cannot start an import or export job for devices; the node will try again", "job", r.ID, "err", err)
		}
		return
	}
	js.Logger.Info("import or export job started", "job", r.ID, "type", r.Type, "progress", r.Progress)
	retry := pause.Backoff{First: js.retry, Max: maxRetry}
	from := 0 // where the last attempt began
	for attempt := 1; ; attempt++ {
		err := w.attempt(ctx)
		if err == nil {
			err = w.end(ctx, api.BlobJobCompleted, "")
			if err == nil {
				return
			}
		}
		if ctx.Err() != nil || errors.Is(err, errOutrun) {
			return
		}
		if now, e := js.ledger.job(r.ID); e == nil && now.Place.Next != from {
			from, attempt = now.Place.Next, 1
		}
		if final(err) || attempt >= maxAttempts && !passes(err) {
			if w.end(ctx, api.BlobJobFailed, w.reason(err)) == nil {
				return
			}
		}
		js.Logger.Warn("retrying an import or export job for devices after an error", "job", r.ID, "err", w.reason(err))
		if !pause.For(ctx, retry.Delay(attempt)) {
			return
		}
	}
}

// claim makes the job this run's; one that had it before can't write any more.
func (w *run) claim(ctx context.Context, id string) error {
	now := w.Now()
	return w.ledger.save(ctx, id, "", func(r *record) {
		r.Run, r.Status = w.name, api.BlobJobRunning
		if r.Started.IsZero() {
			r.Started = now
		}
		w.record = *r
	})
}

// attempt does what there is to do from the last save on.
func (w *run) attempt(ctx context.Context) error {
	r, err := w.ledger.job(w.record.ID)
	if err != nil || r.Run != w.name {
		return errOutrun
	}
	w.record, w.saved, w.log = *r, w.Now(), refusedLog{}
	if r.Type == api.BlobJobExport {
		return w.export(ctx)
	}
	return w.importAll(ctx)
}

// save writes down how far the run is.
func (w *run) save(ctx context.Context) error {
	begin := w.Now()
	if err := w.writeLog(ctx); err != nil {
		return err
	}
	err := w.ledger.save(ctx, w.record.ID, w.name, func(r *record) {
		r.Place, r.Progress = w.record.Place, w.record.Progress
	})
	w.saved = w.Now()
	w.cost = w.saved.Sub(begin)
	return err
}

// saveInTime saves when the last time is long enough ago: a tenth of the time may go into it.
func (w *run) saveInTime(ctx context.Context) error {
	if w.Now().Sub(w.saved) < max(saveEvery, 10*w.cost) {
		return nil
	}
	return w.save(ctx)
}

func (w *run) end(ctx context.Context, status, reason string) error {
	now := w.Now()
	err := w.ledger.save(ctx, w.record.ID, w.name, func(r *record) {
		if r.end(status, reason, now); status == api.BlobJobCompleted {
			r.Progress = 100
		}
	})
	if err == nil {
		w.Logger.Info("import or export job ended", "job", w.record.ID, "status", status, "refused", w.record.Place.Refused, "reason", reason)
	}
	return err
}

// blobError is an error of a container.
type blobError struct {
	what string
	err  error
}

func (e *blobError) Error() string { return e.what + ": " + e.err.Error() }
func (e *blobError) Unwrap() error { return e.err }

// final reports whether another attempt would end in the same way.
func final(err error) bool {
	var blob *blobError
	return errors.As(err, &blob) && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) ||
		errors.Is(err, device.ErrArgument) || errors.Is(err, errors.ErrUnsupported))
}

// passes reports whether the hub is what fails, for which a job waits as long as it takes.
func passes(err error) bool {
	var blob *blobError
	return !errors.As(err, &blob) && (errors.Is(err, device.ErrUnavailable) || errors.Is(err, device.ErrBusy) || errors.Is(err, context.DeadlineExceeded))
}

// reason is an error for whoever reads the job. Errors of HTTP clients repeat addresses,
// whose SAS is nobody else's business.
func (w *run) reason(err error) string {
	text := err.Error()
	for _, address := range []string{w.record.Input, w.record.Output} {
		if _, sas, ok := strings.Cut(address, "?"); ok && sas != "" {
			text = strings.ReplaceAll(text, sas, "…")
		}
		if u, err := url.Parse(address); err == nil {
			if sig := u.Query().Get("sig"); sig != "" {
				text = strings.NewReplacer(sig, "…", url.QueryEscape(sig), "…").Replace(text)
			}
		}
	}
	if len(text) > maxReason {
		text = strings.ToValidUTF8(text[:maxReason], "") + "…"
	}
	return text
}

func notThere(container, blob string) string {
	return fmt.Sprintf("cannot read blob %q from %s", blob, api.WithoutSAS(container))
}
