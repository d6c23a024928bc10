package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

func TestTheErrorsOfAQueryGetTheirSQLSTATE(t *testing.T) {
	r := newRig(t)
	codes := map[error]string{
		rest.ErrQueryTimeout: "57014", rest.ErrQueryCanceled: "57014", rest.ErrQueryLimit: "54000", &past.MemoryError{}: "54000",
		rest.ErrForbidden: "42501", device.ErrNoObject: "42P01", rest.ErrSQL: "42601", device.ErrArgument: "22023",
		rest.ErrDamaged: "XX001", device.ErrUnavailable: "58000",
		errkind.With(errkind.SeveralRows, device.ErrArgument): "21000",
		io.EOF: "XX000", // must not pass for the end of the rows
	}
	for err, code := range codes {
		r.answer = func(context.Context, pastsql.Request) error { return fmt.Errorf("cannot scan: %w", err) }
		r.expect(scan, code+" I")
	}
	r.expect("SELECT 1", "[1] I")
	if got := r.failures.Load(); got != int64(len(codes)) {
		t.Errorf("%d of %d failures were counted", got, len(codes))
	}
}

func TestAnInternalErrorGoesOnlyToTheLog(t *testing.T) {
	for _, fail := range []func(context.Context, pastsql.Request) error{
		func(context.Context, pastsql.Request) error { return errors.New("private detail") },
		func(context.Context, pastsql.Request) error { panic("private detail") },
	} {
		r := newRig(t)
		r.answer = fail
		r.expect(scan, "XX000 I")
		if strings.Contains(r.lastError, "private") || !strings.Contains(r.log.String(), "private detail") {
			t.Errorf("the client gets %q, and the log %q", r.lastError, r.log.String())
		}
		r.expect("SELECT 1", "[1] I")
	}
}

func TestCancelEndsOnlyTheCurrentQuery(t *testing.T) {
	r := newRig(t)
	r.answer = func(ctx context.Context, _ pastsql.Request) error {
		r.session.Cancel()
		<-ctx.Done()
		return context.Cause(ctx)
	}
	r.expect(scan, "57014 I")
	r.session.Cancel()
	r.expect("SELECT 1", "[1] I")
}

func TestACursorKeepsItsRowsOnDiskWithoutAPlace(t *testing.T) {
	const rows = 20_000
	r := newRig(t)
	r.answer = func(_ context.Context, request pastsql.Request) (err error) {
		for i := int64(0); i < rows && err == nil; i++ {
			err = request.Values([]windows.Value{windows.BigintOf(i)})
		}
		return err
	}
	r.expect("BEGIN; DECLARE c CURSOR FOR "+scan+"; FETCH 1 FROM c", "[0] T")
	r.places.Wait()
	if files, _ := os.ReadDir(r.dir); len(files) != 1 || r.session.o.Results.Usage(0).Used == 0 {
		t.Errorf("the open cursor has %d files, or is not charged for them", len(files))
	}
	var want strings.Builder
	for i := 1; i <= 16_000; i++ {
		fmt.Fprintf(&want, "[%d] ", i)
	}
	r.expect("FETCH 16000 FROM c; ROLLBACK", want.String()+"I")
	if files, _ := os.ReadDir(r.dir); len(files) != 0 {
		t.Errorf("%d files are left after the transaction", len(files))
	}
}

func TestWhichWarningsBecomeNotices(t *testing.T) {
	r := newRig(t)
	r.answer = func(_ context.Context, request pastsql.Request) error {
		request.Warn(warning.Coded{Code: history.BeginsLater, Message: "no older records"})
		err := request.Values([]windows.Value{windows.FloatOf(1.5)})
		request.Warn(warning.Coded{Code: past.BadRecords, Message: "a bad record"})
		return err
	}
	r.expect(scan, "[1.5] 01000 I")
	r.expect(scan+" WHERE time > '2025-01-01'", "01000 [1.5] 01000 I")
	r.expect("BEGIN; DECLARE c CURSOR FOR "+scan+"; FETCH 1 FROM c; COMMIT", "[1.5] 01000 I")
	if got := r.exchange(&pgproto3.Parse{Query: scan}, &pgproto3.Bind{}, &pgproto3.Execute{MaxRows: 1}, &pgproto3.Sync{}); got != "[1.5] 01000 I" {
		t.Errorf("a client that asks for one row gets %s", got)
	}
	r.expect("SET client_min_messages = error; "+scan, "[1.5] I")
}

func TestAnErrorSkipsTheMessagesUpToSync(t *testing.T) {
	r := newRig(t)
	query := []pgproto3.FrontendMessage{&pgproto3.Parse{Query: "SELECT 1"}, &pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Sync{}}
	if got := r.exchange(append([]pgproto3.FrontendMessage{&pgproto3.Execute{Portal: "missing"}}, query...)...); got != "34000 I" {
		t.Errorf("before Sync: %s", got)
	}
	if got := r.exchange(query...); got != "[1] I" {
		t.Errorf("after Sync: %s", got)
	}
}

func TestOnlyALongStatementWaitsForAParser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		parsers := r.session.o.Parsers
		taken, err := parsers.Take(share.Holder{}, 1)
		if err != nil {
			t.Fatal(err)
		}
		r.expect("BEGIN", "T")
		r.client.Send(&pgproto3.Query{String: "SHOW " + strings.Repeat("?", shortStatement)})
		if err := r.client.Flush(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if parsers.Usage(0).Waiting != 1 {
			t.Error("the long statement does not wait")
		}
		taken.Release()
		if got := r.receive(); got != "42601 E" {
			t.Errorf("after the wait: %s", got)
		}
		if parsers.Usage(0).Used != 0 {
			t.Error("the failed statement has kept its parser")
		}
	})
}

func TestPreparedStatementsAreLimitedInNumberAndMemory(t *testing.T) {
	r := newRig(t)
	prepareAll := func(text string) (prepared int, refusal string) {
		for ; prepared <= maxStatements; prepared++ {
			if got := r.exchange(&pgproto3.Parse{Name: fmt.Sprint("s", prepared), Query: text}, &pgproto3.Sync{}); got != "I" {
				return prepared, got
			}
		}
		return prepared, ""
	}
	if n, got := prepareAll("SELECT 1 --" + strings.Repeat("x", 10_000)); n == 0 || n >= maxStatements || got != "53000 I" {
		t.Errorf("after %d long statements: %s", n, got)
	}
	r.expect("DEALLOCATE ALL", "I")
	if n, got := prepareAll("BEGIN"); n != maxStatements || got != "54000 I" {
		t.Errorf("after %d short statements: %s", n, got)
	}
}

func TestSavepointsAreLimitedAndMayShareAName(t *testing.T) {
	r := newRig(t)
	r.expect("SAVEPOINT a", "25P01 I")
	r.expect("BEGIN; SET my.x = 1; SAVEPOINT a; SET my.x = 2; SAVEPOINT a; SET my.x = 3"+strings.Repeat("; SAVEPOINT b", maxSavepoints-2), "T")
	r.expect("SAVEPOINT c", "54000 E")
	r.expect("ROLLBACK TO a; SHOW my.x; RELEASE a; ROLLBACK TO a; SHOW my.x", "[2] [1] T")
	r.expect("ROLLBACK TO b", "3B001 E")
}

func TestOnlyACommittedCursorWithHoldSurvivesARollback(t *testing.T) {
	r := newRig(t)
	r.expect("BEGIN; DECLARE kept CURSOR WITH HOLD FOR SELECT 1; COMMIT", "I")
	r.expect("BEGIN; DECLARE lost CURSOR WITH HOLD FOR SELECT 2; ROLLBACK", "I")
	r.expect("FETCH kept; FETCH lost", "[1] 34000 I")
}

func TestQueriesOfTheCatalogTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		taken, err := r.session.o.Browsers.Take(share.Holder{}, 1)
		if err != nil {
			t.Fatal(err)
		}
		r.expect("SET statement_timeout = 50; SELECT pg_backend_pid()", "[0] I")
		r.expect("SELECT relname FROM pg_class", "57014 I")
		taken.Release()
		r.expect("SELECT relname FROM pg_class", "[devices] I")
	})
}

func TestACopyToAStalledClientStaysWithinItsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		const size = 8 << 10
		var written atomic.Int64
		r.answer = func(_ context.Context, request pastsql.Request) (err error) {
			for row := []windows.Value{windows.StringOf(strings.Repeat("x", size))}; err == nil; written.Add(size) {
				err = request.Values(row)
			}
			return err
		}
		r.client.Send(&pgproto3.Query{String: "COPY (SELECT v::text FROM devices) TO STDOUT"})
		if err := r.client.Flush(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if charged := r.session.o.Results.Usage(0).Used + r.session.o.Memory.Usage(0).Used; written.Load() == 0 || written.Load() > charged {
			t.Errorf("the endless query has given %d bytes, and is charged for %d", written.Load(), charged)
		}
		r.places.Wait() // the stall ends the session
	})
}

func TestParametersAreDescribedBeforeTheyHaveValues(t *testing.T) {
	r := newRig(t)
	for query, want := range map[string]uint32{
		"SELECT $1::jsonb":            pgtype.JSONOID,
		scan + " WHERE payload @> $1": pgtype.JSONOID,
		"SELECT percentile_cont($1) WITHIN GROUP (ORDER BY v) FROM devices": pgtype.Float8OID,
	} {
		got := r.exchange(&pgproto3.Parse{Query: query}, &pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Sync{})
		if oids := r.session.statements[""].announced; got != "I" || oids[0] != want {
			t.Errorf("%s: got %s and the types %v, want %d", query, got, oids, want)
		}
	}
}
