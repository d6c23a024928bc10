package editapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

// Editor changes the history of a hub, from any of its nodes. Each method audits its change.
type Editor interface {
	// Import adds the rows that no earlier import has added, and returns their number.
	Import(ctx context.Context, part *Part, by device.Audit) (added int64, err error)
	// Imports returns the imports that can be undone, and for how long their rows are kept.
	Imports(ctx context.Context) (_ history.Imports, keep time.Duration, _ error)
	// Undo removes the rows of one of those imports, and returns their number.
	Undo(ctx context.Context, im *history.Import, by device.Audit) (removed int64, err error)
	// Sender implements [BatchOptions.LookUp].
	Sender(ctx context.Context, ref device.Ref) (Sender, error)
	// SetKeep changes how long the history keeps the messages of devices.
	SetKeep(ctx context.Context, keep time.Duration, by device.Audit) error
	// CorrectionsOf returns the IDs of the voids and corrections that have chosen readings of an import.
	CorrectionsOf(ctx context.Context, im *history.Import) (ids []string, err error)
	// Delete hides the past and deletes the latest values of a device.
	Delete(ctx context.Context, deviceID string, by device.Audit) (Deleted, error)
}

// Part has the rows of one request of an import.
type Part struct {
	Import history.Import
	Rows   []history.Row
	What   string // describes the rows for the audit trail
	// Patience is how long the hub waits for the next request before it undoes the import, or 0 after the last request.
	Patience time.Duration
	// Continues is [Import.Continues].
	Continues bool
}

// minPatience is the least time for the next request of an import. A slow client gets more.
const minPatience = 45 * time.Second

// Deleted is the response to a deletion.
type Deleted = amend.Erased

// Imported is the response to an import.
type Imported struct {
	Added int64 `json:"added"`
	// Skipped counts the readings that the history already had from an import.
	Skipped  int64    `json:"skipped"`
	Warnings []string `json:"warnings,omitempty"`
	// Import describes all requests of the import so far. It is nil if there is nothing to undo.
	Import *Listed `json:"import,omitempty"`
	// The rest is what drivers have made of raw rows. Filled counts the rows that have given a field a value.
	Filled   int64                  `json:"filled,omitempty"`
	Problems []device.DriverProblem `json:"problems,omitempty"`
	Examples []Reading              `json:"examples,omitempty"`
}

// Options configure the routes. All fields but Types are required.
type Options struct {
	Editor Editor
	Types  pastsql.Types // nil on a node without device types
	// Now is the clock that gives messages their arrival times.
	Now func() time.Time
	// Endless is api.Admin.Endless.
	Endless func(*rest.Call) (context.Context, context.CancelFunc)
}

type handler struct {
	Options
	imports *share.Pool // bounds the memory of decoded requests
}

// Routes returns the routes.
func Routes(o Options) []rest.Route {
	h := &handler{o, share.New(share.Options{What: "imports into the history", Size: 2, Reserved: 1, PerHolder: 1, Waiting: 16})}
	return []rest.Route{
		{Method: http.MethodPost, Path: "history/import", Name: "import_history", Right: users.Administer, Handle: h.importReadings},
		{Method: http.MethodPost, Path: "history/import-file", Name: "import_history_file", Right: users.Administer, Handle: h.importFile},
		{Method: http.MethodPut, Path: "history/keep", Name: "set_history_keep", Right: users.Administer, Handle: h.setKeep},
		{Method: http.MethodGet, Path: "history/imports", Name: "list_history_imports", Right: users.Administer, Handle: h.list},
		{Method: http.MethodDelete, Path: "history/imports/{id}", Name: "undo_history_import", Right: users.Administer, Handle: h.undo},
		{Method: http.MethodDelete, Path: "devices/{device}/history", Name: "delete_device_history", Right: users.Administer, Handle: h.delete},
	}
}

func (h *handler) importReadings(ctx context.Context, c *rest.Call) error {
	began := h.Now()
	place, err := h.imports.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()
	var request Import
	if err := c.Decode(MaxImportBytes, &request); err != nil {
		return err
	}
	ctx, cancel := h.Endless(c) // the import waits for a merge that is running
	defer cancel()
	out, err := h.store(ctx, &request, began, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

// store adds the readings of one request to the history. began is when the request began to arrive.
func (h *handler) store(ctx context.Context, request *Import, began time.Time, by device.Audit) (out Imported, _ error) {
	rows, what, err := request.rows(h.Now())
	if err != nil {
		return out, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	if request.Raw && h.Types != nil {
		err = h.runDrivers(ctx, request, rows, &out)
	}
	if err != nil || request.DryRun {
		return out, err
	}

	im := history.Import{ID: cmp.Or(request.ID, manifest.RandomID()), Name: fmt.Sprintf("%.100s", request.Name), Raw: request.Raw}
	part := Part{Import: im, Rows: rows, What: what, Continues: request.Continues}
	if request.More {
		part.Patience = minPatience + 3*h.Now().Sub(began).Abs()
	}

	out.Added, err = h.Editor.Import(ctx, &part, by)
	if err != nil {
		return out, err
	}
	all, keep, err := h.Editor.Imports(ctx)
	if err != nil {
		return out, err
	}
	if stored := all.Find(im.ID); stored != nil {
		out.Import = listed(stored, keep)
	}
	out.Skipped = int64(len(rows)) - out.Added
	if out.Added > 0 && out.Import == nil {
		out.Warnings = append(out.Warnings, "this import is not listed, because the list of imports is full; "+
			"it cannot be undone, and limited users see none of its readings that are older than their device")
	}
	return out, nil
}

func (h *handler) setKeep(ctx context.Context, c *rest.Call) error {
	var request struct{ Keep string }
	if err := c.Decode(1<<10, &request); err != nil {
		return err
	}
	keep, err := duration.Parse(request.Keep)
	if err != nil {
		return fmt.Errorf("%w: invalid value %.40q for keep; use a duration such as 730d", device.ErrArgument, request.Keep)
	}

	if err := h.Editor.SetKeep(ctx, keep, c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (h *handler) delete(ctx context.Context, c *rest.Call) error {
	if err := device.ValidID(c.Path[3]); err != nil {
		return err
	}
	deleted, err := h.Editor.Delete(ctx, c.Path[3], c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(deleted))
}

// Listed describes a [history.Import].
type Listed struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Raw     bool      `json:"raw"`
	Added   int64     `json:"added"`
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
	Time    time.Time `json:"time"`
	Expires time.Time `json:"expires"`
}

// List has the imports that can be undone, oldest first.
type List struct {
	Imports []*Listed `json:"imports"`
}

// Undone is the response to undoing an import.
type Undone struct {
	Removed  int64    `json:"removed"`
	Warnings []string `json:"warnings,omitempty"`
}

func listed(im *history.Import, keep time.Duration) *Listed {
	at := func(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
	return &Listed{im.ID, im.Name, im.Raw, im.Added, at(im.Period.From), at(im.Period.To - 1), at(im.Time), at(im.Time).Add(keep)}
}

func (h *handler) list(ctx context.Context, c *rest.Call) error {
	all, keep, err := h.Editor.Imports(ctx)
	if err != nil {
		return err
	}
	out := List{make([]*Listed, len(all))}
	for i := range all {
		out.Imports[i] = listed(&all[i], keep)
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (h *handler) undo(ctx context.Context, c *rest.Call) error {
	all, _, err := h.Editor.Imports(ctx)
	if err != nil {
		return err
	}
	im := all.Find(c.Path[4])
	if im == nil {
		return fmt.Errorf("%w: no import has the ID %.40q; list the imports with gemello history imports", device.ErrNoObject, c.Path[4])
	}
	ctx, cancel := h.Endless(c)
	defer cancel()

	corrections, err := h.Editor.CorrectionsOf(ctx, im)
	if err != nil {
		return err
	}

	var out Undone
	out.Removed, err = h.Editor.Undo(ctx, im, c.Audit)
	if err != nil {
		return err
	}
	if im.Shared {
		out.Warnings = append(out.Warnings, "a later import had some of the removed readings too, and skipped them; if you want them back, repeat that import")
	}
	if len(corrections) > 0 {
		out.Warnings = append(out.Warnings, fmt.Sprintf("the removed readings had %s, such as %s; if you import those readings again, "+
			"repeat what gemello history corrections lists for them", plural.Count(len(corrections), "correction"), corrections[0]))
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}
