package editapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/importfile"
	"github.com/gemello/gemello/internal/share"
)

const (
	// The limits of a file that the node reads, and of its encoded readings.
	maxFileBytes  = 32 << 20
	maxBatchBytes = 128 << 20
	// uploadTimeout is how long a client may take to send a file.
	uploadTimeout = 10 * time.Minute
)

// importFile does on the node what gemello history import does.
func (h *handler) importFile(ctx context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	o := importfile.Options{
		Device: q.Get("device"), DeviceColumn: q.Get("deviceColumn"), TimeColumn: q.Get("timeColumn"),
		Dates: q.Get("dates"), Decimal: q.Get("decimal"),
	}
	var dryRun bool
	for name, into := range map[string]*bool{"raw": &o.Raw, "dryRun": &dryRun} {
		*into = q.Get(name) == "true"
		if q.Has(name) && !*into && q.Get(name) != "false" {
			return fmt.Errorf("%w: invalid value %.20q for the parameter %s; use true or false", device.ErrArgument, q.Get(name), name)
		}
	}
	if err := o.Check(q.Get("zone")); err != nil {
		return fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}

	place, err := h.imports.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()
	data, err := readFile(c)
	if err != nil {
		return err
	}

	ctx, cancel := h.Endless(c)
	defer cancel()
	batch, result, err := h.readBatch(ctx, data, o)
	if err != nil {
		return err
	}

	err = batch.Send(q.Get("name"), dryRun, result, func(body []byte, _ float64) (Imported, error) {
		var request Import
		if err := json.Unmarshal(body, &request); err != nil {
			return Imported{}, err
		}
		return h.store(ctx, &request, h.Now(), c.Audit)
	})
	if done := result.Added + result.Skipped; err != nil && done > 0 {
		return fmt.Errorf("the import stopped after %d of %d readings, and continues if you import the file again; otherwise, the hub undoes it: %w", done, result.Readings, err)
	} else if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(result))
}

// readFile returns the body of a request. The pool of imports bounds that memory, so that a large file
// does not use up the room for the bodies of all other requests.
func readFile(c *rest.Call) ([]byte, error) {
	err := http.NewResponseController(c.W).SetReadDeadline(time.Now().Add(uploadTimeout))
	if err != nil && !errors.Is(err, http.ErrNotSupported) {
		return nil, err
	}

	data, err := io.ReadAll(io.LimitReader(c.R.Body, maxFileBytes+1))
	if err != nil {
		return nil, fmt.Errorf("the file is incomplete; send it again%.0w", device.ErrArgument)
	}
	if len(data) > maxFileBytes {
		return nil, fmt.Errorf("the file has more than %d MiB; split it, or use gemello history import%.0w", maxFileBytes>>20, device.ErrTooLarge)
	}
	return data, nil
}

// readBatch tells a mistake in the file from a failure of the hub.
func (h *handler) readBatch(ctx context.Context, data []byte, o importfile.Options) (*Batch, *FileImported, error) {
	var hubFailure error
	lookUp := func(ref device.Ref) (Sender, error) {
		s, err := h.Editor.Sender(ctx, ref)
		if !errors.Is(err, device.ErrNotFound) {
			hubFailure = err
		}
		return s, err
	}

	batch, result, err := ReadBatch(data, BatchOptions{Options: o, LookUp: lookUp, Now: h.Now(), MaxBytes: maxBatchBytes})
	if err != nil && hubFailure == nil {
		err = fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}
	return batch, result, err
}
