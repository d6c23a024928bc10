package historyapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

// twinsQuery selects the members of SELECT *, and the latest values, which SELECT * lacks. The device
// query language cannot read keys. deviceId must come first: see deviceIDOf.
const twinsQuery = `SELECT deviceId, etag, deviceEtag, status, statusReason, statusUpdateTime, connectionState, lastActivityTime,
	cloudToDeviceMessageCount, authenticationType, x509Thumbprint, certificate, modelId, version, tags, properties, capabilities,
	deviceScope, parentScopes, configurations, latest, latest.$unfit AS unfit FROM devices`

// twinsPerBatch is the size of a page of twinsQuery. A page of large twins ends earlier, at 8 MiB.
const twinsPerBatch = 500

// Fleet runs device queries, from any node of a cluster.
type Fleet interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
}

// openTwins returns the source pastsql.Twins. Unlike a real snapshot, it has each device as the device is
// when the scan reaches it.
func (s *Service) openTwins(user users.User, f history.Filter) (*history.Snapshot, error) {
	// In a range by measurement, f.From is earlier than the range, and the query would drop the rows.
	p := &twinsPart{service: s, keys: f.Keys, paths: f.Fields, time: max(f.From, f.Measured.FromMillis())}
	if user.Limited() {
		var err error
		if p.group, err = group.Parse(user.Devices); err != nil {
			return nil, err
		}
	}
	return &history.Snapshot{Parts: []history.Part{p}, Findings: p.findings, Close: func() {}}, nil
}

// twinsPart has all devices that a user may see.
type twinsPart struct {
	service *Service
	group   *group.Group // nil unless the user is limited
	keys    []string
	paths   [][]string // the members that the query reads
	time    int64
	doubts  atomic.Pointer[valueDoubts] // of the scan that ended last
}

func (p *twinsPart) findings() []warning.Coded {
	if found := p.doubts.Load(); found != nil {
		return found.warnings()
	}
	return nil
}

// Info implements history.Part. Counting the devices would take another scan, so the part counts as one
// row in the progress of a query.
func (p *twinsPart) Info() history.PartInfo {
	return history.PartInfo{MinTime: p.time, MaxTime: p.time, Rows: 1}
}

// Scan implements history.Part. It holds one page at a time.
func (p *twinsPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	q, err := query.Parse(twinsQuery)
	if err != nil {
		return err
	}
	view := ingroup.NewView(p.group, func(deviceID string) (bool, error) { return p.service.Groups.Has(ctx, p.group, deviceID) })
	if q, err = view.Restrict(q); err != nil {
		return err
	}
	q.Present = readsLatest(p.paths, "")
	found := valueDoubts{}
	defer p.doubts.Store(&found)
	var batch history.Batch
	row := history.Row{Time: p.time}
	for next := new(query.Cursor); next != nil; batch.Reset() {
		page, err := p.page(ctx, q, *next)
		if err != nil {
			return fmt.Errorf("cannot read the twins for the query: %w", err)
		}
		for _, body := range page.Rows {
			body, states := query.CutPresent(body)
			id, err := deviceIDOf(body)
			if err == nil {
				row.Body, err = view.Row(q, body)
			}
			if err != nil {
				return err
			}
			if _, wanted := slices.BinarySearch(p.keys, id); wanted || p.keys == nil {
				if err := found.add(id, states, p.paths); err != nil {
					return err
				}
				row.Key = []byte(id)
				batch.Append(&row)
				row.Offset++
			}
		}
		if next = page.Next; batch.Len > 0 {
			if err := visit(&batch); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *twinsPart) page(ctx context.Context, q *query.Query, from query.Cursor) (query.Page, error) {
	ctx, cancel := context.WithTimeout(ctx, twinTimeout)
	defer cancel()
	ctx, release := outage.Bound(ctx)
	defer release()
	return p.service.Fleet.Query(ctx, q, from, twinsPerBatch)
}

// deviceIDOf returns the first member of a row of twinsQuery, without parsing the rest of the row.
func deviceIDOf(row []byte) (id string, err error) {
	if err := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(row, []byte(`{"deviceId":`)))).Decode(&id); err != nil {
		return "", fmt.Errorf("internal error: a row of the twins does not begin with deviceId: %w", err)
	}
	return id, nil
}
