package editapi

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
)

// The limits of one request.
const (
	MaxImportBytes  = 4 << 20
	MaxImportDays   = 100 // different days in UTC, each of which gets a file
	MaxReadingBytes = 1 << 20
)

const (
	// importedPartition is the partition of imported rows until the recorder has numbered their import.
	importedPartition = -1
	// offsetBits is the length of the hash that stands in for an offset. Queries multiply offsets by the
	// number of events that a message can have.
	offsetBits = 44
	dayMillis  = 24 * 60 * 60 * 1000
)

// Import is the request that imports readings.
type Import struct {
	// ID joins several requests into one import. If it is empty, the node chooses an ID.
	ID string `json:"id,omitempty"`
	// More says that a further request follows. If it does not come, the hub undoes the import. Continues says that
	// the response to an earlier request has listed the import, so the hub refuses this request after such an undo.
	More      bool `json:"more,omitempty"`
	Continues bool `json:"continues,omitempty"`
	// Raw says that the readings are messages, which the drivers of their senders read.
	Raw    bool `json:"raw,omitempty"`
	DryRun bool `json:"dryRun,omitempty"`
	// Name says where the readings come from.
	Name     string    `json:"name,omitempty"`
	Readings []Reading `json:"readings"`
}

// Reading is an old message of a device.
type Reading struct {
	DeviceID string    `json:"deviceId"`
	Module   string    `json:"module,omitempty"`
	Time     time.Time `json:"time"`
	// Body is JSON. With the Encoding "text" or "base64", it is a string that has the message's bytes.
	Body       json.RawMessage   `json:"body"`
	Encoding   string            `json:"encoding,omitempty"`
	Properties map[string]string `json:"properties,omitempty"`
	// Decoded exempts the reading from [Import.Raw].
	Decoded bool `json:"decoded,omitempty"`
	// ID tells apart the readings that have the same sender and time. If it is empty, the body does that.
	ID string `json:"id,omitempty"`
}

// rows returns the rows of the request, and a text that describes them.
func (im *Import) rows(now time.Time) (rows []history.Row, what string, err error) {
	if len(im.Readings) == 0 {
		return nil, "", errors.New("the request has no readings")
	}
	if len(im.ID) > 32 || strings.Trim(im.ID, "abcdefghijklmnopqrstuvwxyz0123456789") != "" {
		return nil, "", errors.New("the ID of an import must have at most 32 lowercase letters and digits")
	}
	days, devices := map[int64]bool{}, map[string]bool{}
	for i := range im.Readings {
		row, err := im.Readings[i].row(now)
		if err != nil {
			return nil, "", fmt.Errorf("reading %d: %w", i+1, err)
		}
		rows = append(rows, row)
		days[row.Time/dayMillis], devices[im.Readings[i].DeviceID] = true, true
	}
	if len(days) > MaxImportDays {
		return nil, "", fmt.Errorf("the readings are of %d different days, but one request may have %d; send several requests", len(days), MaxImportDays)
	}
	whose := fmt.Sprint(len(devices), " devices")
	if len(devices) == 1 {
		whose = im.Readings[0].DeviceID
	}
	sorted := slices.Sorted(maps.Keys(days))
	date := func(day int64) string { return time.UnixMilli(day * dayMillis).UTC().Format(time.DateOnly) }
	what = fmt.Sprintf("readings of %s, %s to %s (%d from %.200q)", whose, date(sorted[0]), date(sorted[len(sorted)-1]), len(rows), cmp.Or(im.Name, "a request"))
	return rows, what, nil
}

func (r *Reading) row(now time.Time) (row history.Row, err error) {
	if err := (device.Ref{Device: r.DeviceID, Module: r.Module}).Valid(); err != nil {
		return row, err
	}
	row = history.Row{Key: []byte(r.DeviceID), Module: []byte(r.Module), Time: r.Time.UnixMilli(), Partition: importedPartition}
	switch {
	case row.Time < dayMillis:
		return row, errors.New("the time is missing, or is not after 1970-01-01")
	case r.Time.After(now):
		// Such a row would outlast a deletion, and would belong to the next device with the ID (group.Owns).
		return row, fmt.Errorf("the time %s is in the future", r.Time.UTC().Format(time.RFC3339))
	}
	if row.Body, err = r.bytes(); err != nil {
		return row, err
	}
	if len(r.Properties) > 0 {
		row.Properties = history.AppendProperties(nil, func(yield func(name, value string) bool) {
			for _, name := range slices.Sorted(maps.Keys(r.Properties)) {
				if !yield(name, r.Properties[name]) {
					return
				}
			}
		})
	}
	if len(row.Body)+len(row.Properties) > MaxReadingBytes {
		return row, fmt.Errorf("the body and the properties have more than %d KiB", MaxReadingBytes>>10)
	}
	identity := fmt.Appendf(nil, "%s\x00%s\x00%d\x00%s", r.DeviceID, r.Module, row.Time, r.ID)
	if r.ID == "" {
		identity = append(identity, row.Body...)
	}
	sum := sha256.Sum256(identity)
	row.Offset = int64(binary.BigEndian.Uint64(sum[:]) >> (64 - offsetBits))
	return row, nil
}

// bytes returns the body as the history stores it.
func (r *Reading) bytes() (body []byte, err error) {
	switch r.Encoding {
	case "":
		if body = r.Body; len(body) == 0 {
			return nil, errors.New("the body is missing")
		}
	case "text":
		var text string
		err = json.Unmarshal(r.Body, &text)
		body = []byte(text)
	case "base64":
		err = json.Unmarshal(r.Body, &body)
	default:
		return nil, fmt.Errorf("unknown encoding %.20q; use text or base64, or none for JSON", r.Encoding)
	}
	if err != nil {
		return nil, fmt.Errorf("the body is not a string with the encoding %s", r.Encoding)
	}
	return body, nil
}

// Check returns the error with which a node would refuse the reading at a time.
func (r *Reading) Check(now time.Time) error {
	_, err := r.row(now)
	return err
}

// The limits of what drivers make of one request.
const maxReadingsBytes, maxProblems, maxExamples = 16 * MaxImportBytes, 100, 5

// runDrivers gives the rows of a request their readings, and describes the outcome in out.
func (h *handler) runDrivers(ctx context.Context, im *Import, rows []history.Row, out *Imported) error {
	read, err := h.Types.NewReader(ctx)
	if err != nil {
		return err
	}
	size := 0
	for i, row := range rows {
		if im.Readings[i].Decoded {
			continue
		}

		typed, err := read(&row)
		if err != nil {
			return err
		}
		rows[i].Readings, size = bytes.Clone(typed.Readings), size+len(typed.Readings)
		if size > maxReadingsBytes {
			return fmt.Errorf("%w: the drivers make more than %d MiB of readings of the rows; import fewer rows at a time", device.ErrArgument, maxReadingsBytes>>20)
		}
		out.addProblems(typed.Problems)
		if slices.ContainsFunc(typed.Fields, func(name string) bool { return bytes.Contains(typed.Readings, []byte(`"`+name+`":`)) }) {
			out.Filled++
		}
		for r := range device.Readings(rows[i].Readings).All() {
			if r.Error == nil && len(out.Examples) < maxExamples {
				out.Examples = append(out.Examples, Reading{DeviceID: string(row.Key), Time: time.UnixMilli(cmp.Or(r.Time, row.Time)).UTC(), Body: r.JSON})
			}
		}
	}
	return nil
}

// Add adds the response to the next request of the same import, whose readings must be older.
func (r *Imported) Add(next *Imported) {
	r.Added, r.Skipped, r.Filled = r.Added+next.Added, r.Skipped+next.Skipped, r.Filled+next.Filled
	r.Import, r.Examples, r.Warnings = next.Import, next.Examples, next.Warnings
	r.addProblems(next.Problems)
}

func (r *Imported) addProblems(more []device.DriverProblem) {
	for _, p := range more {
		if i := slices.IndexFunc(r.Problems, func(known device.DriverProblem) bool { return known.Kind == p.Kind && known.Field == p.Field }); i >= 0 {
			r.Problems[i].Count += p.Count
		} else if len(r.Problems) < maxProblems {
			r.Problems = append(r.Problems, p)
		}
	}
}
