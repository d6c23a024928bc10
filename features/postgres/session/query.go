package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/spool"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

const (
	// lightBytes limits the parameters of a query that runs without a place, and lightMemory its memory.
	lightBytes  = 1 << 10
	lightMemory = 4 << 20
	// spoolMemory is how much of a result waits in memory.
	spoolMemory = 128 << 10
	// catalogTimeout limits a query about the catalog.
	catalogTimeout = time.Minute
)

// everything is the range of every query. Its WHERE selects the files.
var everything = pastsql.Range{To: math.MaxInt64, Measured: true}

// admit waits for a place, which compiling needs too, because it can take much memory. A light query gets a nil
// place at once, so that the pings of a connection pool do not wait behind long queries.
func (s *Session) admit(ctx context.Context, st *statement, parameters []sql.Parameter) (context.Context, pastsql.Place, error) {
	if st.Light && parameterBytes(parameters) <= lightBytes {
		return ctx, nil, nil
	}
	return s.o.Past.Start(ctx, pastsql.Task{
		User: s.user, Origin: "postgres", Client: s.client.Conn.RemoteAddr().String(), Text: st.Text, Timeout: s.settings.Timeout(), Queue: true,
	})
}

func (s *Session) compile(ctx context.Context, st *statement, parameters []sql.Parameter) (*past.Query, error) {
	if err := checkPatterns(st.Text, parameters); err != nil {
		return nil, err
	}
	var unknownSetting error
	q, err := past.Compile(st.Text, past.CompileOptions{
		Now: s.o.Past.Now(), Tables: s.o.Catalog.Tables(ctx, s.asker()),
		Postgres: &sql.Postgres{Zone: s.settings.Zone(), Parameters: parameters, Session: func(name string, args []string) (string, bool) {
			value, ok, err := s.call(name, args)
			unknownSetting = cmp.Or(unknownSetting, err)
			return value, ok
		}},
	})
	return q, cmp.Or(context.Cause(ctx), unknownSetting, st.locate(err))
}

// checkPatterns refuses regular expressions that would be slow to parse. Any parameter can be one.
func checkPatterns(text string, parameters []sql.Parameter) error {
	const trigger = "REGEXMATCH" // sql.CheckPatterns ignores a text without it
	if upper := strings.ToUpper(text); !strings.Contains(text, "~") && !strings.Contains(upper, "REGEX") {
		return nil
	}
	texts := []string{trigger + text}
	for i := range parameters {
		texts = append(texts, string(jsontext.AppendText([]byte(trigger), &parameters[i].Value)))
	}
	if err := sql.CheckPatterns(texts...); err != nil {
		return wire.Errorf(wire.LimitExceeded, "%v", err)
	}
	return nil
}

// call returns the value of a function that describes the session, or false for any other function.
func (s *Session) call(name string, args []string) (value string, ok bool, err error) {
	switch {
	case name == "current_setting" && (len(args) == 1 || len(args) == 2):
		if _, value, err = s.settings.Get(args[0]); len(args) == 2 && args[1] == "true" {
			err = nil
		}
		return value, true, err
	case len(args) > 0:
	case name == "version":
		return fmt.Sprintf("PostgreSQL %s (gemello %s)", catalog.ServerVersion, s.o.Version), true, nil
	case name == "current_database", name == "current_catalog":
		return s.client.Database, true, nil
	case name == "current_schema":
		return "public", true, nil
	case name == "current_user", name == "session_user":
		return s.user.Name, true, nil
	}
	return "", false, nil
}

// compileOnly compiles a query for its description.
func (s *Session) compileOnly(st *statement, parameters []sql.Parameter) (*past.Query, error) {
	ctx, cancel := context.WithCancelCause(s.ctx)
	defer cancel(nil)
	s.await(cancel)
	limited, place, err := s.admit(ctx, st, parameters)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	} else if place != nil {
		defer place.Release()
	}
	return s.compile(limited, st, parameters)
}

// startQuery starts the query of a portal, and returns its columns.
func (s *Session) startQuery(p *portal) ([]sql.Column, error) {
	ctx, place, err := s.admit(p.ctx, p.statement, p.parameters)
	if err != nil {
		return nil, err
	}
	if place == nil {
		return s.runLight(p)
	}
	defer func() {
		if p.spool == nil {
			place.Release()
		}
	}()
	o := spool.Options{Memory: spoolMemory, Dir: place.Options(false).ScratchDir, Disk: s.o.Disk}
	q, err := s.compile(ctx, p.statement, p.parameters)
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
		hasStart := hasStart(q)
		_, err := place.Run(ctx, q, pastsql.Request{
			Range:  everything,
			Values: func(row []windows.Value) error { return add(resultItem{Row: row}) },
			Warn: func(w history.Warning) {
				if w.Code != history.BeginsLater || hasStart {
					_ = add(resultItem{Notice: w.Message}) // Finish gets the same error
				}
			},
		})
		_ = rows.Finish(err) // the portal reads the error from the spool
	})
	return q.Result, nil
}

// hasStart reports whether a query asks for the records after some time. Any other query asks for all records that
// exist, so it needs no warning that there are no older records.
func hasStart(q *past.Query) bool {
	return slices.ContainsFunc(sql.Leaves(q.Plans), func(leaf *sql.Query) bool {
		arrival, measured := sql.Bounds([]*sql.Query{leaf}, true)
		return arrival.From > 0 || measured.From > 0
	})
}

// runLight runs a query that needs no place, and returns its columns.
func (s *Session) runLight(p *portal) ([]sql.Column, error) {
	q, err := s.compile(p.ctx, p.statement, p.parameters)
	if err != nil {
		return nil, err
	}
	if len(q.Sources) > 0 {
		return nil, errors.New("a query without FROM reads a source")
	}
	_, err = q.Run(p.ctx, past.Options{
		To: everything.To, Measured: true, Workers: 1, MaxMemory: lightMemory,
		Warn:   func(w history.Warning) { s.warn(wire.Warning, w.Message) },
		Values: func(row []windows.Value) error { return p.keep(resultItem{Row: cloneRow(row)}) },
	})
	return q.Result, p.statement.locate(err)
}

// askCatalog runs a query about the catalog.
func (s *Session) askCatalog(p *portal) error {
	ctx, cancel := context.WithTimeoutCause(p.ctx, min(cmp.Or(s.settings.Timeout(), catalogTimeout), catalogTimeout),
		wire.Errorf(wire.Canceled, "the query about the catalog did not finish within its time limit; try again later"))
	defer cancel()
	rows, err := p.statement.catalog.Run(ctx, p.parameters)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	for _, row := range rows {
		if err := p.keep(resultItem{Row: row}); err != nil {
			return err
		}
	}
	return nil
}
