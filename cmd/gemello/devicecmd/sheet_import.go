package devicecmd

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/sheets/sheet"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/sql/recordfile"
)

// sheetBatch is how many rows are sent at the same time, so that they share the log's disk syncs.
const sheetBatch = 16

// sheetRow is a row of a CSV file, and the outcome of importing the row.
type sheetRow struct {
	*sheet.Row
	key     string
	changed bool
}

// readSheet reads and checks a whole CSV file. It writes the meaning of the columns, and any doubts, to notes.
func readSheet(in io.Reader, notes io.Writer) (rows []*sheetRow, _ error) {
	data, err := io.ReadAll(io.LimitReader(in, recordfile.MaxReferenceFile+1))
	if err != nil {
		return nil, err
	}
	if len(data) > recordfile.MaxReferenceFile {
		return nil, fmt.Errorf("the CSV file exceeds %d MiB; split the file", recordfile.MaxReferenceFile>>20)
	}

	s, err := sheet.Read(data)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(notes, "the columns in line %d are read as %s\n", s.HeaderLine, printable.Text(strings.Join(s.Columns, ", ")))
	for _, w := range s.Warnings {
		fmt.Fprintln(notes, "warning:", w)
	}

	for _, r := range s.Rows {
		rows = append(rows, &sheetRow{Row: r})
	}
	return rows, nil
}

// importSheet imports a CSV file, and writes the devices' keys to keyFile. It avoids the import route, whose
// updates replace the whole identity, and would thus enable a disabled device or detach it from its gateway.
func importSheet(ctx context.Context, im *cli.FileImport, c *cli.AdminClient, in io.Reader, keyFile io.Writer) error {
	rows, err := readSheet(in, im.App.Stderr)
	if err != nil {
		return err
	}
	keys := [][]string{{"deviceId", "primaryKey"}}
	for batch := range slices.Chunk(rows, sheetBatch) {
		var sending sync.WaitGroup
		for _, r := range batch {
			switch {
			case r.Err != nil:
			case r.Line >= im.From:
				sending.Go(func() { r.Err = r.send(ctx, c, im.Update) })
			case keyFile != io.Discard: // an interrupted import has left no file of keys
				sending.Go(func() { r.Err = r.readKey(ctx, c) })
			}
		}
		sending.Wait()
		for _, r := range batch {
			if err := r.report(im); err != nil {
				return err
			}
			if r.key != "" {
				keys = append(keys, []string{r.ID, r.key})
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
	err := c.Call(ctx, "GET", cli.DevicePath(r.ID), nil, nil, nil, &identity)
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
	path := cli.DevicePath(r.ID)
	if err := createIdentity(ctx, c, r.ID, "", maps.Clone(r.Identity), r.Twin, &identity); client.StatusOf(err) != http.StatusConflict {
		r.changed = true
		return err
	}
	if err := errors.Join(c.Call(ctx, "GET", path, nil, nil, nil, &identity), c.Call(ctx, "GET", twinPath(r.ID), nil, nil, nil, &twin)); err != nil {
		return err
	}
	wanted, identityDiffers := patched(identity, r.Identity)
	_, twinDiffers := patched(twin, r.Twin)
	r.changed = identityDiffers || twinDiffers
	if r.changed && !update {
		return fmt.Errorf("the device exists with other values; add --update to give it the row's values%.0w", device.ErrExists)
	}
	if authentication, _ := identity["authentication"].(map[string]any); r.Identity["authentication"] != nil && authentication["type"] != "sas" {
		return fmt.Errorf("the device does not sign in with keys; leave its keys empty%.0w", device.ErrArgument)
	}
	var err error
	if identityDiffers {
		err = c.Call(ctx, "PUT", path, nil, http.Header{"If-Match": {fmt.Sprintf("%q", identity["etag"])}}, wanted, &identity)
	}
	if twinDiffers && err == nil {
		err = c.Call(ctx, "PATCH", twinPath(r.ID), nil, nil, r.Twin, &twin)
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
	result := cli.ImportResult{Next: r.Line + 1}
	if e, ok := errors.AsType[*client.Error](r.Err); ok && (e.Status == http.StatusBadRequest || e.Status == http.StatusRequestEntityTooLarge) {
		r.Err = fmt.Errorf("%s%.0w", e.Message, device.ErrArgument)
	}
	switch {
	case r.Line < im.From && (r.Err == nil || errors.Is(r.Err, device.ErrArgument)):
		return nil
	case errors.Is(r.Err, device.ErrArgument), errors.Is(r.Err, device.ErrExists):
		refused := api.RefusedBy(r.Line, r.Err)
		refused.DeviceID = r.ID
		return errors.Join(im.Refuse(refused), im.Add(&result))
	case r.Err != nil:
		return fmt.Errorf("line %d: %w", r.Line, r.Err)
	case r.changed:
		result.Imported++
	default:
		result.Unchanged++
	}
	return im.Add(&result)
}
