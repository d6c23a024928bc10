package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/spool"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// spoolMemory is how much of a result waits in memory.
const spoolMemory = 128 << 10

// admit waits for a place, which compiling needs too, because it can take much memory.
func (s *Session) admit(ctx context.Context, st *statement) (context.Context, pastsql.Place, error) {
	return s.o.Past.Start(ctx, pastsql.Task{
		User: s.user, Origin: "postgres", Client: s.client.Conn.RemoteAddr().String(), Text: st.Text, Timeout: s.settings.Timeout(), Queue: true,
	})
}

func (s *Session) view(ctx context.Context, light bool) *catalog.View {
	return s.o.Catalog.View(ctx, catalog.Session{
		User: s.user, Database: s.client.Database, ProcessID: s.id, Version: s.o.Version, Settings: s.settings, Light: light,
	})
}

func (s *Session) compile(ctx context.Context, view *catalog.View, st *statement, parameters []sql.Parameter) (*past.Query, error) {
	if err := pastsql.CheckPatterns(st.Text, parameters); err != nil {
		return nil, wire.Errorf(wire.LimitExceeded, "%v", err)
	}
	q, err := past.Compile(st.Text, past.CompileOptions{
		Now: s.o.Past.Now(), Tables: view.Table,
		Postgres: &sql.Postgres{Zone: s.settings.Zone(), Parameters: parameters, Functions: view.Function},
	})
	return q, cmp.Or(context.Cause(ctx), st.locate(err))
}

// compileOnly compiles a query for its description.
func (s *Session) compileOnly(st *statement, parameters []sql.Parameter) (*past.Query, error) {
	ctx, cancel := context.WithCancelCause(s.ctx)
	defer cancel(nil)
	s.await(cancel)
	if q, err := s.tryLight(ctx, st, parameters, nil); !errors.Is(err, catalog.ErrNotLight) {
		return q, err
	}
	limited, place, err := s.admit(ctx, st)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	defer place.Release()
	return s.compile(limited, s.view(limited, false), st, parameters)
}

// startQuery starts the query of a portal, and returns its columns.
func (s *Session) startQuery(p *portal) ([]sql.Column, error) {
	if q, err := s.tryLight(p.ctx, p.statement, p.parameters, p); err == nil {
		return q.Result, nil
	} else if !errors.Is(err, catalog.ErrNotLight) {
		return nil, err
	}
	ctx, place, err := s.admit(p.ctx, p.statement)
	if err != nil {
		return nil, err
	}
	defer func() {
		if p.spool == nil {
			place.Release()
		}
	}()
	o := spool.Options{Memory: spoolMemory, Dir: place.Options(false).ScratchDir, Disk: s.o.Disk}
	q, err := s.compile(ctx, s.view(ctx, false), p.statement, p.parameters)
	if err == nil {
		err = p.memory.Grow(o.MaxMemory())
	}
	if err != nil {
		return nil, err
	}
	o.Quota = s.o.Results.Open(share.FromContext(s.ctx))
	rows := spool.New(ctx, o)
	p.spool = rows
	p.running.Go(func() {
		defer place.Release()
		defer func() { // any viewer can run a query, and a bug that it finds must not end the node
			if fault := recover(); fault != nil {
				_ = rows.Finish(fmt.Errorf("internal error in the query: %v\n%s", fault, debug.Stack()))
			}
		}()
		var record []byte
		add := func(item resultItem) error {
			record = appendItem(record[:0], item)
			return rows.Add(record)
		}
		hasStart := pastsql.HasStart(q)
		_, err := place.Run(ctx, q, pastsql.Request{
			Range:  pastsql.Everything,
			Values: func(row []windows.Value) error { return add(resultItem{Row: row}) },
			Warn: func(w warning.Coded) {
				if w.Code != history.BeginsLater || hasStart {
					_ = add(resultItem{Notice: w.Message}) // Finish gets the same error
				}
			},
		})
		_ = rows.Finish(err) // the portal reads the error from the spool
	})
	return q.Result, nil
}
