package historyapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sql/past"
)

// lookupTimeout keeps the history readable while the device's partition is unavailable.
const lookupTimeout = 2 * time.Second

// deviceRequest selects the messages of one device.
type deviceRequest struct {
	device.Ref // without a module: the messages of the device and of all its modules
	pastsql.Range
	skipDamaged bool
	markDecoded bool
	limited     bool // the user is limited to a group
	reader      history.Reader
}

func (h *handler) parseDeviceRequest(c *rest.Call) (r deviceRequest, err error) {
	q := c.R.URL.Query()
	r.reader, r.limited = h.readerFor(c.User, h.Reader), c.User.Limited()
	r.Ref = device.Ref{Device: c.Path[3], Module: q.Get("module")}
	if err := r.Valid(); err != nil {
		return r, err
	}
	if r.skipDamaged, err = strconv.ParseBool(cmp.Or(q.Get("skipDamaged"), "false")); err != nil {
		return r, fmt.Errorf("%w: invalid value %.20q for 'skipDamaged'; use true or false", device.ErrArgument, q.Get("skipDamaged"))
	}
	if r.markDecoded, err = strconv.ParseBool(cmp.Or(q.Get("markDecoded"), "false")); err != nil {
		return r, fmt.Errorf("%w: invalid value %.20q for 'markDecoded'; use true or false", device.ErrArgument, q.Get("markDecoded"))
	}
	if r.Range, err = pastsql.ParseRange(q.Get("from"), q.Get("to"), h.Now()); err != nil {
		return r, err
	}
	r.Measured, err = pastsql.ParseBy(q.Get("by"))
	return r, err
}

// deviceHistory streams the messages of one device. The call's context bounds only the wait for a place.
func (h *handler) deviceHistory(ctx context.Context, c *rest.Call) error {
	r, err := h.parseDeviceRequest(c)
	if err != nil {
		return err
	}
	format, err := chooseFormat(c.R.URL.Query().Get("format"), c.R.Header, encode.JSONL, encode.CSV, encode.Parquet)
	if err != nil {
		return err
	}
	var sorting past.Options
	if r.Measured { // sorting needs the memory and the disk space of a query
		place, err := h.admit(ctx, c.User)
		if err != nil {
			return err
		}
		defer place.Release()
		sorting = place.Options(false)
	} else {
		place, err := h.Budget.AdmitRead(ctx)
		if err != nil {
			return err
		}
		defer place.Release()
	}
	ctx, cancel := h.admin.Endless(c)
	defer cancel()
	d := export.Download{ContentType: format.ContentType(), Filename: r.Device + "." + string(format), HoldHeader: true, Now: h.Now, Logger: h.Logger}
	return d.Send(ctx, c, func(w *export.Response) (export.Status, error) {
		count, err := h.writeMessages(ctx, &r, format, sorting, w)
		h.metrics.messages.Add(float64(count))
		return export.Status{Rows: count}, explain(ctx, err)
	})
}

// writeMessages writes the file and returns the number of its messages.
func (h *handler) writeMessages(ctx context.Context, r *deviceRequest, format encode.Format, sorting past.Options, w *export.Response) (count int64, err error) {
	stored, err := h.openDevice(ctx, r, history.AllColumns)
	if err != nil {
		return 0, err
	}
	defer stored.close()
	warn := func() {
		for _, warning := range stored.warnings() {
			w.Warn(warning)
		}
	}
	warn()
	passes, done := 1.0, 0.0
	download := downloadRows{table: format.HasColumns()}
	var pass past.TimedRows = func(visit func(int64, *history.Row) error) error {
		count = 0
		err := stored.each(ctx, func(m *selected) error {
			count++
			return download.each(m, visit)
		}, func(ofPass float64) error { return w.Progress((done + ofPass) / passes) })
		warn()
		done++
		return err
	}

	// A first pass finds the columns. It also finds the damaged files for a client that gets its
	// warnings only in the header.
	splitter := messageSplitter{measured: r.Measured}
	survey := newMessageSurvey(format)
	if format.HasColumns() || r.skipDamaged && !w.Framed() {
		passes++
		err := pass(func(_ int64, row *history.Row) error {
			survey.add(splitter.split(row))
			return nil
		})
		if err != nil {
			return 0, err
		}
	}

	lines := newMessageLines(w)
	lines.measured, lines.markDecoded = r.Measured, r.markDecoded
	var out messageWriter = lines
	if format.HasColumns() {
		out = &messageTable{format.NewEncoder(w, survey.columns()), splitter}
	}
	if r.Measured {
		pass = past.SortRows(ctx, sorting, pass)
	}
	if err := pass(func(_ int64, row *history.Row) error { return out.write(row) }); err != nil {
		return count, err
	}
	return count, out.Close()
}

// checkKnown returns the not-found error for a request that has found no messages, or nil if its
// device or module may exist.
func (h *handler) checkKnown(ctx context.Context, r *deviceRequest) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	_, err := h.Devices.Twin(ctx, r.Ref)
	if !isNotFound(err) {
		return nil
	}
	return fmt.Errorf("%w, and the history has no messages from it between %s and %s; check the ID with gemello device list, or choose an earlier start if it was deleted",
		err, pastsql.AppendTime(nil, r.FromMillis()), pastsql.AppendTime(nil, r.ToMillis()))
}

func isNotFound(err error) bool {
	return errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound)
}
