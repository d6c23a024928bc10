package sqlcases

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/features/history/historyapi"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql"
)

var (
	start  = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	viewer = users.User{Name: "ana", Role: users.Viewer}
)

func now() time.Time { return start.Add(2 * time.Minute) }

// rig has the data of one file, and stands in for the storage and the registry of a node.
type rig struct {
	t       *testing.T
	service *historyapi.Service
	port    *port

	inputs  map[string][]history.Row
	twins   []device.Document
	edition atomic.Int64 // counts the changes of the data, so that the port's catalog finds the new columns
	reader  historytest.Reader
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, inputs: map[string][]history.Row{}}
	places, err := budget.New(budget.Options{Memory: 4 << 30, Scratch: t.TempDir()})
	must(t, err)
	queries, err := running.New(running.Options{Timeout: time.Minute, Now: now})
	must(t, err)
	r.service, err = historyapi.New(historyapi.Options{
		Reader: &r.reader, Devices: r, Fleet: r, Hub: "gemello", Budget: places, Running: queries,
		Survey: r.survey, Declared: func(string) []sql.Column { return nil },
		Edition: func(context.Context) (string, error) { return fmt.Sprint(r.edition.Load()), nil },
		Topics:  func(context.Context) ([]string, error) { return slices.Collect(maps.Keys(r.inputs)), nil },
		Now:     now, Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	must(t, err)
	r.port = openPort(t, r)
	return r
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var recordLine = regexp.MustCompile(`^(\S+) +(\d{1,5}) +(.+)$`)

func (r *rig) setInput(source string, lines []string) error {
	var records []history.Row
	for i, line := range lines {
		m := recordLine.FindStringSubmatch(line)
		if m == nil {
			return fmt.Errorf("invalid record %q; write the key, the seconds and the payload", line)
		}
		seconds, _ := strconv.ParseInt(m[2], 10, 64) // the pattern allows only digits
		records = append(records, history.Row{Key: []byte(m[1]), Time: start.UnixMilli() + 1000*seconds, Offset: int64(i), Body: []byte(m[3])})
	}
	r.inputs[source] = records
	r.edition.Add(1)
	return nil
}

func (r *rig) setTwins(lines []string) error {
	r.twins = nil
	for _, line := range slices.Sorted(slices.Values(lines)) {
		id, tags, _ := strings.Cut(line, " ")
		d := device.Document{Twin: device.NewTwin()}
		d.Identity.DeviceID = id
		if _, err := d.Twin.Apply(&device.TwinChange{Body: []byte(`{"tags":` + tags + "}")}, start); err != nil {
			return fmt.Errorf("invalid tags of the device %s: %w", id, err)
		}
		r.twins = append(r.twins, d)
	}
	r.edition.Add(1)
	return nil
}

// cutParts fills the history with the inputs, in parts of a size.
func (r *rig) cutParts(size int) {
	r.reader.Sources = map[string][][]history.Row{}
	for source, records := range r.inputs {
		r.reader.Sources[source] = slices.Collect(slices.Chunk(records, size))
	}
}

func (r *rig) survey(ctx context.Context, source string, f history.Filter) (*history.Survey, error) {
	s, err := r.reader.Open(ctx, source, f)
	return &history.Survey{Snapshot: s}, err
}

// The following methods implement historyapi.Devices and historyapi.Fleet.

func (r *rig) Partitions() int32        { return 1 }
func (r *rig) PartitionOf(string) int32 { return 0 }

func (r *rig) Twin(_ context.Context, ref device.Ref) (device.Document, error) {
	for _, d := range r.twins {
		if d.Identity.DeviceID == ref.Device {
			return d, nil
		}
	}
	return device.Document{}, device.ErrNotFound
}

func (r *rig) Documents(_ context.Context, _ int32, after device.Ref, limit int) (page []device.Document, _ error) {
	for _, d := range r.twins {
		if d.Identity.DeviceID > after.Device && len(page) < limit {
			page = append(page, d)
		}
	}
	return page, nil
}

func (r *rig) Query(context.Context, *query.Query, query.Cursor, int) (page query.Page, _ error) {
	for _, d := range r.twins {
		page.Rows = append(page.Rows, fmt.Appendf(nil, `{"deviceId":%q,"tags":%s}`, d.Identity.DeviceID, d.Twin.Tags.Members().AppendJSON(nil)))
	}
	return page, nil
}

func (r *rig) Remains(context.Context, device.Ref) ([]byte, error) { return nil, nil }
