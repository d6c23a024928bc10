package panels

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql/past"
)

const doorsByWindow = "SELECT System.Timestamp() AS time, deviceId, LASTVALUE(door) AS door FROM devices WHERE door IS NOT NULL GROUP BY deviceId, TumblingWindow(second, @bucket)"

// listedFleet answers every device query with its IDs.
type listedFleet []string

func (f listedFleet) Query(context.Context, *query.Query, query.Cursor, int) (page query.Page, _ error) {
	for _, id := range f {
		page.Rows = append(page.Rows, rest.Marshal(map[string]string{"deviceId": id}))
	}
	return page, nil
}

// stripsOf returns a timeline as text. A state from before the range is in brackets.
func stripsOf(t *testing.T, j *Job, state any) (text string, next any) {
	t.Helper()
	o, r := run(t, j, state)
	var timeline struct{ States []string }
	shown, err := j.Range(j.Past.Now())
	if err = errors.Join(err, json.Unmarshal(o.JSON, &timeline)); err != nil {
		t.Fatal(err)
	}
	var words []string
	for _, line := range r.Series {
		words = append(words, line.Name+":")
		for i, place := range line.Values {
			switch {
			case place == nil:
			case r.Times[i] <= shown.FromMillis():
				words = append(words, "["+timeline.States[int(*place)]+"]")
			default:
				words = append(words, timeline.States[int(*place)])
			}
		}
	}
	if strings.Contains(string(o.JSON), searchCode) {
		words = append(words, "(incomplete)")
	}
	return strings.Join(words, " "), o.State
}

func doorsPast() *dashboardtest.Past {
	const day = 24 * time.Hour
	doors := &dashboardtest.Past{}
	doors.Add("devices", "cellar", 901*day, `{"door":"open"}`)
	doors.Add("devices", "cellar", 900*day, `{"door":"shut"}`)
	doors.Add("devices", "front", 3*day, `{"door":"open"}`)
	doors.Add("devices", "deleted", 2*day, `{"door":"open"}`)
	doors.Add("devices", "front", 20*time.Minute, `{"door":"shut"}`)
	doors.Add("devices", "cellar", 15*time.Minute, `{"battery":80}`)
	doors.Add("devices", "front", 9*time.Minute, `{"door":"open"}`)
	doors.Add("devices", "new", time.Minute, `{"door":"shut"}`)
	return doors
}

func TestATimelineBeginsWithTheStatesBeforeItsRange(t *testing.T) {
	t.Parallel()
	for _, sql := range []string{
		doorsByWindow, doorsByWindow + " WINDOW BOUNDS START", "SELECT EventEnqueuedUtcTime, deviceId, door FROM devices",
	} {
		doors := doorsPast()
		job := newJob(doors, definition.States, sql)
		job.Fleet = listedFleet{"cellar", "front", "new"}
		got, state := stripsOf(t, job, nil)
		if want := "cellar: [shut] front: [shut] open new: shut"; got != want {
			t.Errorf("%s gives %s, want %s", sql, got, want)
		}
		doors.Advance(2 * time.Minute)
		doors.Queries.Store(0)
		got, _ = stripsOf(t, job, state)
		if want := "cellar: [shut] front: [open] new: shut"; got != want || doors.Queries.Load() != 2 {
			t.Errorf("a refresh of %s gives %s with %d queries, want %s", sql, got, doors.Queries.Load(), want)
		}
	}
}

// shallowPast fails each query that reads more than a week, after the query has passed on its rows.
type shallowPast struct{ *dashboardtest.Past }

func (p shallowPast) Start(ctx context.Context, task pastsql.Task) (context.Context, pastsql.Place, error) {
	ctx, place, err := p.Past.Start(ctx, task)
	return ctx, shallowPlace{place}, err
}

type shallowPlace struct{ pastsql.Place }

func (p shallowPlace) Run(ctx context.Context, q *past.Query, r pastsql.Request) (past.Stats, error) {
	stats, err := p.Place.Run(ctx, q, r)
	if r.ToMillis()-r.FromMillis() > (7 * 24 * time.Hour).Milliseconds() {
		return stats, context.DeadlineExceeded
	}
	return stats, err
}

func TestAnUnfinishedSearchLeavesAStateUnknownAndSaysSo(t *testing.T) {
	t.Parallel()
	doors := doorsPast()
	doors.Add("devices", "attic", 10*24*time.Hour, `{"door":"open"}`)
	job := newJob(doors, definition.States, doorsByWindow)
	job.Past, job.Fleet = shallowPast{doors}, listedFleet{"attic", "cellar", "front", "new"}
	if got, _ := stripsOf(t, job, nil); got != "front: [shut] open new: shut (incomplete)" {
		t.Errorf("the timeline is %s", got)
	}
}
