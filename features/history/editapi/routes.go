package editapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// Editor changes the history of a hub, from any of its nodes. Each method audits its change.
type Editor interface {
	// Import adds the rows that no earlier import has added, and returns their number. what describes the
	// rows for the audit trail.
	Import(ctx context.Context, rows *rowfile.Buffer, what string, by device.Audit) (added int64, err error)
	// Warnings names the pipelines whose rows an import does not correct, given the time of its oldest reading.
	Warnings(oldest, now time.Time) []string
	// Delete hides the past and deletes the latest values of a device.
	Delete(ctx context.Context, deviceID string, by device.Audit) (Deleted, error)
}

// Deleted is the response to a deletion.
type Deleted struct {
	DeviceID string `json:"deviceId"`
	// Through is the arrival time up to which messages were deleted.
	Through time.Time `json:"through"`
	// Registered is false if no device has the ID now. The device may have been deleted, or the ID is wrong.
	Registered bool `json:"registered"`
}

// Imported is the response to an import.
type Imported struct {
	Added int64 `json:"added"`
	// Skipped counts the readings that the history already had from an import.
	Skipped  int64    `json:"skipped"`
	Warnings []string `json:"warnings,omitempty"`
}

// Options configure the routes. All fields are required.
type Options struct {
	Editor Editor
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
		{Method: http.MethodDelete, Path: "devices/{device}/history", Name: "delete_device_history", Right: users.Administer, Handle: h.delete},
	}
}

func (h *handler) importReadings(ctx context.Context, c *rest.Call) error {
	place, err := h.imports.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()
	var request Import
	if err := c.Decode(MaxImportBytes, &request); err != nil {
		return err
	}
	rows, what, err := request.rows(h.Now())
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	ctx, cancel := h.Endless(c) // the import waits for a merge that is running
	defer cancel()
	added, err := h.Editor.Import(ctx, rows, what, c.Audit)
	if err != nil {
		return err
	}
	oldest := slices.MinFunc(request.Readings, func(a, b Reading) int { return a.Time.Compare(b.Time) })
	return c.Reply(http.StatusOK, rest.Marshal(Imported{added, int64(len(request.Readings)) - added, h.Editor.Warnings(oldest.Time, h.Now())}))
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
