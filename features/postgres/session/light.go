package session

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// The limits of a query that runs without a place.
const (
	pingParameters = 1 << 10
	pingMemory     = 4 << 20
	catalogMemory  = 32 << 20
	lightResult    = 3 << 20
	lightTime      = 10 * time.Second
)

// tryLight compiles a query without a place, and unless p is nil, runs the query for that portal. The pings of
// pools and the queries of schema browsers thus do not wait behind long queries. A ping starts at once, and queries
// of the catalog take turns.
//
// tryLight returns [catalog.ErrNotLight] if the query reads a source or exceeds a limit. The query has then had no
// effect, and must start again with a place.
func (s *Session) tryLight(ctx context.Context, st *statement, parameters []sql.Parameter, p *portal) (*past.Query, error) {
	isPing := st.Light && parameterBytes(parameters) <= pingParameters
	if !isPing && !st.NamesCatalog {
		return nil, catalog.ErrNotLight
	}
	limit, late := lightTime, catalog.ErrNotLight
	if timeout := s.settings.Timeout(); !isPing && timeout > 0 && timeout <= limit {
		limit, late = timeout, wire.Errorf(wire.Canceled, "canceling statement due to statement timeout")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, late)
	defer cancel()
	memory := int64(pingMemory)
	if !isPing {
		turn, err := s.o.Browsers.Wait(ctx, share.FromContext(s.ctx), 1)
		if err != nil {
			return nil, cmp.Or(context.Cause(ctx), err)
		}
		defer turn.Release()
		memory = catalogMemory
	}
	view := s.view(ctx, true)
	q, err := s.compile(ctx, view, st, parameters)
	if err != nil || p == nil {
		return q, err
	}
	if err := p.runLight(ctx, q, memory); err != nil {
		return nil, cmp.Or(context.Cause(ctx), view.SettingError, st.locate(err))
	}
	s.settings = view.Settings
	return q, nil
}

// runLight runs a query that reads no source, and keeps the result in memory.
func (p *portal) runLight(ctx context.Context, q *past.Query, memory int64) error {
	var items []resultItem
	size := 0
	add := func(item resultItem) { items, size = append(items, item), size+itemBytes(item) }
	_, err := q.Run(ctx, past.Options{
		To: pastsql.Everything.ToMillis(), Measured: true, Workers: 1, MaxMemory: memory,
		MaxDisk: 1 << 10, // less than any block, so no file is created
		Warn:    func(w warning.Coded) { add(resultItem{Notice: w.Message}) },
		Values: func(row []windows.Value) error {
			add(resultItem{Row: cloneRow(row)})
			if size > lightResult {
				return catalog.ErrNotLight
			}
			return nil
		},
	})
	_, overMemory := errors.AsType[*past.MemoryError](err)
	_, overDisk := errors.AsType[*past.DiskError](err)
	if overMemory || overDisk {
		return catalog.ErrNotLight
	} else if err != nil {
		return err
	}
	p.ready = items
	return p.memory.Grow(int64(size))
}
