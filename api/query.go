package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/query"
)

// Queries answers queries over all partitions. Its methods may be called from
// any goroutine and return errors that wrap those of package device or of this
// one.
type Queries interface {
	// Query answers up to limit rows from a cursor on.
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
	// Await returns when reads reflect the positions, or device.ErrUnavailable when ctx
	// ends first.
	Await(ctx context.Context, positions []device.LogPosition) error
}

// Headers of log positions and of query plans.
const (
	headerAfter   = "x-gemello-after"
	headerExplain = "x-gemello-explain"
)

// HeaderUndecided has [query.Page.Undecided] as JSON, if there is such a device.
const HeaderUndecided = "x-gemello-undecided"

// Limits of a query's request.
const (
	maxQueryBody    = 64 << 10
	maxQueryPage    = 1000
	defaultPage     = 100
	maxContinuation = 4 << 10
)

// await holds a request back until the hub reflects what it names.
func await(ctx context.Context, c *rest.Call, q Queries) error {
	positions, err := device.ParsePositions(c.R.Header.Get(headerAfter))
	if err != nil || len(positions) == 0 {
		return err
	}
	if q == nil {
		return fmt.Errorf("%w: %s", rest.ErrNotYet, headerAfter)
	}
	return q.Await(ctx, positions)
}

func (s *Service) query(ctx context.Context, c *rest.Call) error {
	return answerQuery(ctx, c, s.queries, s.sealer, false, func(q *query.Query) error {
		return followQuery(ctx, c, s.live, s.Heartbeat, q, func() error {
			if s.accepts != nil && !s.accepts(c.Remote()) {
				return s.Deny("address")
			}
			return s.authorize(c, credential.ServiceConnect)
		})
	})
}

func (a *Admin) query(ctx context.Context, c *rest.Call) error {
	return answerQuery(ctx, c, a.QueriesOf(c), a.o.Sealer, true, func(q *query.Query) error {
		return followQuery(ctx, c, a.liveOf(c), a.Heartbeat, q, func() error { return access.Revoked(c) })
	})
}

// answerQuery answers with a page, or by follow when the client asks for events. Only the admin
// API has the rows of message jobs, and the state of latest values.
func answerQuery(ctx context.Context, c *rest.Call, queries Queries, sealer *credential.Sealer, admin bool, follow func(*query.Query) error) error {
	if queries == nil {
		return fmt.Errorf("%w: this node does not serve device queries", rest.ErrNotYet)
	}
	var in struct {
		Query   string          `json:"query"`
		Present json.RawMessage `json:"present"` // the service API ignores any value
	}
	if err := c.Decode(maxQueryBody, &in); err != nil {
		return err
	}
	q, err := query.Parse(in.Query)
	if err != nil {
		return err
	}
	q.MessageJobs = admin
	if admin && in.Present != nil && json.Unmarshal(in.Present, &q.Present) != nil {
		return fmt.Errorf("%w: the field \"present\" must be true or false", device.ErrArgument)
	}
	if rest.WantsEvents(c.R) {
		return follow(q)
	}
	limit, err := rest.PageSize(c.R.Header.Get(rest.HeaderMaxItems), defaultPage, maxQueryPage)
	if err != nil {
		return err
	}
	// A continuation is of one query as this version reads it.
	place := "query continuation\n" + q.String()
	if c.Group != nil {
		place += "\ngroup " + c.Group.String()
	}
	var from query.Cursor
	if v := c.R.Header.Get(rest.HeaderContinuation); v != "" {
		if from, err = openCursor(sealer, place, v); err != nil {
			return err
		}
	}
	page, err := queries.Query(ctx, q, from, limit)
	if err != nil {
		return err
	}
	h := c.W.Header()
	h.Set(rest.HeaderItemType, itemType(q))
	if c.R.Header.Get(headerExplain) == "true" {
		h.Set(headerExplain, string(rest.Marshal(page.Plan)))
	}
	if page.Undecided.IsDoubtful() {
		h.Set(HeaderUndecided, string(rest.Marshal(page.Undecided)))
	}
	if page.Next != nil {
		b, err := page.Next.AppendBinary(nil)
		if err != nil {
			return err
		}
		if b, err = sealer.Seal(b, place); err != nil {
			return err
		}
		h.Set(rest.HeaderContinuation, base64.RawURLEncoding.EncodeToString(b))
	}
	return c.Reply(http.StatusOK, array(page.Rows))
}

// openCursor reads a continuation, which only a node with the hub key can have
// made.
func openCursor(sealer *credential.Sealer, place, text string) (from query.Cursor, err error) {
	if len(text) > maxContinuation {
		return from, query.ErrCursor
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return from, query.ErrCursor
	}
	if b, err = sealer.Open(b, place); err != nil {
		return from, query.ErrCursor
	}
	return from, from.UnmarshalBinary(b)
}

// itemType is what typed clients insist on (azure-iot-wire 5.5).
func itemType(q *query.Query) string {
	switch {
	case q.Items != nil:
		return "Raw"
	case q.From == query.Jobs:
		return "DeviceJob"
	}
	return "Twin"
}

// array joins rows to a JSON array.
func array(rows [][]byte) []byte {
	size := 2
	for _, r := range rows {
		size += len(r) + 1
	}
	b := append(make([]byte, 0, size), '[')
	for i, r := range rows {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, r...)
	}
	return append(b, ']')
}
