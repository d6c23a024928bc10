package devicecmd

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
)

// sheetBatch is how many rows are sent at the same time, so that they share the log's disk syncs.
const sheetBatch = 16

var (
	roundedCode = regexp.MustCompile(`^"?\d([.,]\d+)?E\+[1-9]\d"?$`) // how a spreadsheet saves an IMEI
	longCode    = regexp.MustCompile(`^\d{16,}$`)                    // would lose digits as a number
)

// sheetRow is what a row says about its device, and the outcome of importing the row.
type sheetRow struct {
	line           int
	id, key        string
	identity, twin map[string]any // patches
	changed        bool
	err            error
}

func (s *sheet) rows() (rows []*sheetRow) {
	lines := map[string]int{}
	for i, text := range s.Texts {
		r := &sheetRow{line: s.Lines[i], identity: map[string]any{}, twin: map[string]any{}}
		var cells map[string]json.RawMessage
		r.err = json.Unmarshal(text, &cells)
		for name, cell := range cells {
			r.set(s.paths[name], cell)
		}
		r.id, _ = r.identity["deviceId"].(string)
		switch {
		case r.err != nil:
		case r.id == "":
			r.err = fmt.Errorf("the row has no device ID%.0w", device.ErrArgument)
		case lines[r.id] > 0:
			r.err = fmt.Errorf("line %d has the same device; remove one of the rows%.0w", lines[r.id], device.ErrArgument)
		default:
			lines[r.id] = r.line
		}
		rows = append(rows, r)
	}
	return rows
}

// set adds a cell to the row's patches, unless the cell is empty.
func (r *sheetRow) set(path string, cell json.RawMessage) {
	var value any
	if longCode.Match(cell) || json.Unmarshal(cell, &value) != nil {
		value = string(cell)
	}
	text, _ := value.(string)
	switch lower := strings.ToLower(text); {
	case value == nil, value == "":
		return
	case roundedCode.Match(cell):
		r.err = fmt.Errorf("the spreadsheet has rounded %s to %s; format the column as text%.0w", path, cell, device.ErrArgument)
	case path == "status":
		value = lower
	case inTwin(path) && (lower == "true" || lower == "false"):
		value = lower == "true"
	}
	var patch map[string]any
	for _, name := range slices.Backward(strings.Split(path, ".")) {
		patch = map[string]any{name: value}
		value = patch
	}
	if inTwin(path) {
		device.OverlayPatch(r.twin, patch)
	} else {
		device.OverlayPatch(r.identity, patch)
	}
}

// importSheet imports a CSV file, and writes the devices' keys to keyFile. It avoids the import route, whose
// updates replace the whole identity, and would thus enable a disabled device or detach it from its gateway.
func importSheet(ctx context.Context, im *cli.FileImport, c *cli.AdminClient, in io.Reader, keyFile io.Writer) error {
	s, err := readSheet(in, im.App.Stderr)
	if err != nil {
		return err
	}
	keys := [][]string{{"deviceId", "primaryKey"}}
	for batch := range slices.Chunk(s.rows(), sheetBatch) {
		var sending sync.WaitGroup
		for _, r := range batch {
			switch {
			case r.err != nil:
			case r.line >= im.From:
				sending.Go(func() { r.err = r.send(ctx, c, im.Update) })
			case keyFile != io.Discard: // an interrupted import has left no file of keys
				sending.Go(func() { r.err = r.readKey(ctx, c) })
			}
		}
		sending.Wait()
		for _, r := range batch {
			if err := r.report(im); err != nil {
				return err
			}
			if r.key != "" {
				keys = append(keys, []string{r.id, r.key})
			}
		}
	}
	if len(keys) == 1 && keyFile != io.Discard {
		fmt.Fprintln(im.App.Stderr, "warning: the hub returned no keys; only an admin can read keys")
	}
	return csv.NewWriter(keyFile).WriteAll(keys)
}

// readKey gets the key of the row's device, if that device exists.
func (r *sheetRow) readKey(ctx context.Context, c *cli.AdminClient) error {
	var identity map[string]any
	err := c.Call(ctx, "GET", cli.DevicePath(r.id), nil, nil, nil, &identity)
	if client.StatusOf(err) == http.StatusNotFound {
		return nil
	}
	r.key = primaryKey(identity)
	return err
}

func primaryKey(identity map[string]any) string {
	authentication, _ := identity["authentication"].(map[string]any)
	keys, _ := authentication["symmetricKey"].(map[string]any)
	key, _ := keys["primaryKey"].(string)
	return key
}

// send creates the row's device, or else compares or updates the existing device.
func (r *sheetRow) send(ctx context.Context, c *cli.AdminClient, update bool) error {
	var identity, twin map[string]any
	defer func() { r.key = primaryKey(identity) }()
	path := cli.DevicePath(r.id)
	if err := createWithTwin(ctx, c, r.id, "", maps.Clone(r.identity), r.twin, &identity); client.StatusOf(err) != http.StatusConflict {
		r.changed = true
		return err
	}
	if err := errors.Join(c.Call(ctx, "GET", path, nil, nil, nil, &identity), c.Call(ctx, "GET", twinPath(r.id), nil, nil, nil, &twin)); err != nil {
		return err
	}
	wanted, identityDiffers := patched(identity, r.identity)
	_, twinDiffers := patched(twin, r.twin)
	r.changed = identityDiffers || twinDiffers
	if r.changed && !update {
		return fmt.Errorf("the device exists with other values; add --update to give it the row's values%.0w", device.ErrExists)
	}
	if authentication, _ := identity["authentication"].(map[string]any); r.identity["authentication"] != nil && authentication["type"] != "sas" {
		return fmt.Errorf("the device does not sign in with keys; leave its keys empty%.0w", device.ErrArgument)
	}
	var err error
	if identityDiffers {
		err = c.Call(ctx, "PUT", path, nil, http.Header{"If-Match": {fmt.Sprintf("%q", identity["etag"])}}, wanted, &identity)
	}
	if twinDiffers && err == nil {
		err = c.Call(ctx, "PATCH", twinPath(r.id), nil, nil, r.twin, &twin)
	}
	return err
}

// patched returns a patched copy of a document, and reports whether the copy differs.
func patched(document, patch map[string]any) (map[string]any, bool) {
	out := maps.Clone(document)
	device.OverlayPatch(out, patch)
	return out, !reflect.DeepEqual(out, document)
}

// report counts the row's outcome. It returns an error if the failure is not the row's fault.
func (r *sheetRow) report(im *cli.FileImport) error {
	result := cli.ImportResult{Next: r.line + 1}
	if e, ok := errors.AsType[*client.Error](r.err); ok && (e.Status == http.StatusBadRequest || e.Status == http.StatusRequestEntityTooLarge) {
		r.err = fmt.Errorf("%s%.0w", e.Message, device.ErrArgument)
	}
	switch {
	case r.line < im.From && (r.err == nil || errors.Is(r.err, device.ErrArgument)):
		return nil
	case errors.Is(r.err, device.ErrArgument), errors.Is(r.err, device.ErrExists):
		refused := api.RefusedBy(r.line, r.err)
		refused.DeviceID = r.id
		return errors.Join(im.Refuse(refused), im.Add(&result))
	case r.err != nil:
		return fmt.Errorf("line %d: %w", r.line, r.err)
	case r.changed:
		result.Imported++
	default:
		result.Unchanged++
	}
	return im.Add(&result)
}
