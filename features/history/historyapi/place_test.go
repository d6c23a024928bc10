package historyapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

func (b *bench) listed() []running.Query {
	var list running.List
	if err := json.Unmarshal(b.Call("GET", "/api/v1/sql/queries", "").Body.Bytes(), &list); err != nil {
		b.T.Error(err)
	}
	return list.Queries
}

func TestARequestCanAskForAShorterTimeLimit(t *testing.T) {
	b := newBench(t, stalledPart(nil))
	apitest.Expect(t, b.sql(hottest, `,"timeout":"1ms"`), 400, "QueryTimeout", "limit of 1ms")
	if b.counted("timeout") != 1 {
		t.Errorf("%v timeouts were counted", b.counted("timeout"))
	}
	for _, timeout := range []string{`"soon"`, `"0s"`, `"-1s"`, `"30"`, `30`} {
		apitest.WantAdminError(t, b.sql(hottest, `,"timeout":`+timeout), 400, "ArgumentInvalid")
	}
}

func TestTheClientOfACanceledQueryLearnsWhy(t *testing.T) {
	started := make(chan struct{})
	b := newBench(t, stalledPart(started))
	secret, send := b.CreateUser("vic", users.Viewer), b.serve()
	for _, accept := range []string{"", export.FramesType} {
		var admin sync.WaitGroup
		admin.Go(func() {
			<-started
			for _, q := range b.listed() {
				if q.User != "vic" || q.Origin != "api" || !strings.HasPrefix(q.Client, "127.0.0.1:") || q.Text != hottest || q.State != running.Running {
					t.Errorf("the query is listed as %+v", q)
				}
				b.Call("DELETE", "/api/v1/sql/queries/"+q.ID, "")
			}
		})
		_, content, err := send(t.Context(), secret, "POST", "sql", request(hottest, `,"format":"jsonl"`), accept)
		if admin.Wait(); err != nil || !strings.Contains(string(content), "QueryCanceled") {
			t.Errorf("the client got %q and %v", content, err)
		}
		hubtest.Eventually(t, "the end of the query", func() bool { return len(b.listed()) == 0 })
	}
	if b.counted("canceled") != 2 {
		t.Errorf("%v queries count as canceled", b.counted("canceled"))
	}
}

// stalledWriter accepts no bytes until its deadline is set to the present.
type stalledWriter struct {
	*httptest.ResponseRecorder
	expired context.Context
	expire  context.CancelFunc
}

func (w stalledWriter) Write([]byte) (int, error) {
	<-w.expired.Done()
	return 0, w.expired.Err()
}

func (w stalledWriter) SetWriteDeadline(at time.Time) error {
	if !at.IsZero() && !at.After(time.Now()) {
		w.expire()
	}
	return nil
}

func TestAStalledClientDoesNotKeepAQueryBeyondItsTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, fleet())
		r := httptest.NewRequestWithContext(t.Context(), "POST", "http://localhost/api/v1/sql", strings.NewReader(request(hottest, `,"format":"jsonl","timeout":"1m"`)))
		r.Header.Set("Authorization", "Bearer "+apitest.Token)
		r.Header.Set("Accept", export.FramesType)
		w := stalledWriter{ResponseRecorder: httptest.NewRecorder()}
		w.expired, w.expire = context.WithCancel(t.Context())
		defer w.expire()
		began := time.Now()
		defer func() {
			if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) || time.Since(began) != time.Minute+farewell || b.counted("timeout") != 1 {
				t.Errorf("the request has ended with %v after %v", err, time.Since(began))
			}
		}()
		b.admin.ServeHTTP(w, r)
	})
}

// occupy takes a place as a user, and keeps the place for 20 seconds.
func (b *bench) occupy(user string, t pastsql.Task, admitted func()) error {
	t.User = users.User{Name: user, Role: users.Viewer}
	ctx, place, err := b.service.Start(b.T.Context(), t)
	if err != nil {
		return err
	}
	defer place.Release()
	admitted()
	pause.For(ctx, 20*time.Second)
	return running.Stopped(ctx)
}

func TestTwelvePanelsQueueAndLeaveTurnsToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		turns := make(chan string, 36)
		var all sync.WaitGroup
		for _, user := range []string{"a", "b", "c"} {
			for range 12 {
				all.Go(func() {
					if err := b.occupy(user, pastsql.Task{Queue: true}, func() { turns <- user }); err != nil {
						t.Error(err)
					}
				})
			}
			synctest.Wait()
		}
		if listed := b.listed(); len(listed) != 36 || listed[1].State != running.Running || listed[2].State != running.Waiting {
			t.Errorf("the list is %+v", listed)
		}
		all.Wait()
		if first := <-turns + <-turns + <-turns + <-turns; !strings.Contains(first, "c") {
			t.Errorf("the first turns went to %s", first)
		}
	})
}

func TestTheQueueOfAUserIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		var all sync.WaitGroup
		errs := make(chan error, 70)
		start := func(queue bool) {
			all.Go(func() { errs <- b.occupy("a", pastsql.Task{Queue: queue, Timeout: time.Minute}, func() {}) })
		}
		start(false)
		synctest.Wait()
		start(false) // gives up after 15 seconds
		pause.For(t.Context(), 16*time.Second)
		for range 66 {
			start(true)
		}
		all.Wait()
		close(errs)
		var refused, timedOut int
		for err := range errs {
			if _, ok := errors.AsType[*share.Refusal](err); ok {
				refused++
			} else if errors.Is(err, rest.ErrQueryTimeout) {
				timedOut++
			}
		}
		// Of the 64 queries that can wait, 2 finish within their time limit.
		if refused != 1+2 || timedOut != 62 || b.counted("busy") != 3 {
			t.Errorf("%d queries were refused, and %d have timed out", refused, timedOut)
		}
	})
}

func TestAQueryOnAPlaceFromAdmitHasTheTimeLimitToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, stalledPart(nil))
		q, err := past.Compile(hottest, past.CompileOptions{})
		if err != nil {
			t.Fatal(err)
		}
		place, err := b.service.Admit(t.Context(), users.User{Name: "vic", Role: users.Viewer})
		if err != nil {
			t.Fatal(err)
		}
		defer place.Release()
		if _, err := place.Run(t.Context(), q, pastsql.Request{Range: pastsql.Range{Span: windows.SpanOfMillis(0, testNow.UnixMilli())}}); !errors.Is(err, rest.ErrQueryTimeout) {
			t.Errorf("the query has ended with %v", err)
		}
	})
}
