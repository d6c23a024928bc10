package recompute

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

const byHour, byDay = "TumblingWindow(hour, 1)", "TumblingWindow(day, 1)"

func TestARowIsChangedWithdrawnAndAddedAgain(t *testing.T) {
	d := sums(byHour + " HAVING SUM(v) <> 21")
	r := started(t, d, hourly(2, "a", "b"))
	const row = `{"deviceId":"a","t":"2026-03-27T01:00:00.0000000Z","v":`
	for _, want := range []string{"update 1 " + row + "11}", "delete 2 " + row + "null}", "update 3 " + row + "31}"} {
		r.store(late("a", 0.7))
		r.run(r.compile(d), hours(1, 1, "a"))
		if !slices.Equal(r.changes, []string{want}) {
			t.Errorf("got %q, want %s", r.changes, want)
		}
		if keys := r.Filters[history.Devices].Keys; !slices.Equal(keys, []string{"a"}) {
			t.Errorf("the repair has read the devices %q", keys)
		}
	}
	r.expect(d, hours(0, 9), "+0 ~0 -0 =4")
}

func TestIncompleteAndPartialRowsAreReplaced(t *testing.T) {
	d := sums(byHour)
	r := started(t, d, hourly(2, "a"), func(l *rowid.Label) { l.Incomplete = l.End == hour(1) })
	r.expect(d, hours(0, 9), "+0 ~1 -0 =1")
	r.expect(d, hours(0, 9), "+0 ~0 -0 =2")

	r = started(t, d, hourly(1, "a"), func(l *rowid.Label) { l.Part = 1 })
	r.live(d, hourly(1, "a"), func(l *rowid.Label) { l.Part = 2 })
	r.expect(d, hours(0, 9), "+0 ~1 -0 =0")
	r.expect(d, hours(0, 9), "+0 ~0 -0 =1")
}

func lost(from, to float64, id string) history.Loss {
	return history.Loss{Arrived: windows.SpanOfMillis(hour(from).Millis(), hour(to).Millis()), Device: id, Reason: reasons.LostInGap}
}

func TestRowsWithLostInputAreKept(t *testing.T) {
	const total = "SELECT SUM(v) FROM devices TIMESTAMP BY at %s GROUP BY " + byHour
	for name, c := range map[string]struct {
		d    pipeline.Definition
		loss history.Loss
		want string
	}{
		"expiry":                 {d: sums(byHour), loss: lost(-99, 1.7, ""), want: "+0 ~1 -0 =7, kept 4 in 1..2"},
		"a clock can be ahead":   {d: sums(byHour), loss: lost(-99, 2, ""), want: "+0 ~0 -0 =6, kept 6 in 1..3"},
		"the look back of HOLD":  {d: sums(byHour + " HOLD Duration(hour, 1)"), loss: lost(-99, 1.7, ""), want: "+0 ~0 -0 =6, kept 6 in 1..3"},
		"a later gap":            {d: sums(byHour), loss: lost(4.2, 4.7, ""), want: "+0 ~1 -0 =9, kept 2 in 5..5"},
		"another device":         {d: sums(byHour), loss: lost(-99, 50, "b"), want: "+0 ~1 -0 =5, kept 6 in 1..6 b"},
		"a device of the total":  {d: define(fmt.Sprintf(total, "")), loss: lost(-99, 50, "b"), want: "+0 ~0 -0 =0, kept 6 in 1..6 b"},
		"a device WHERE rejects": {d: define(fmt.Sprintf(total, "WHERE deviceId = 'a'")), loss: lost(-99, 50, "b"), want: "+0 ~1 -0 =5"},
		"a device without rows":  {d: sums(byHour), loss: lost(-99, 50, "z"), want: "+0 ~1 -0 =11, kept 0 in 1..6 z"},
	} {
		t.Run(name, func(t *testing.T) {
			r, readings := newRig(t), hourly(6, "a", "b")
			r.live(c.d, readings)
			r.store(slices.DeleteFunc(readings, func(m reading) bool {
				return c.loss.Arrived.HasMillis(m.arrival.Millis()) && (c.loss.Device == "" || c.loss.Device == m.device)
			})...)
			r.store(late("a", 2.2))
			r.Losses[history.Devices] = []history.Loss{c.loss}
			r.expect(c.d, hours(1, 6), c.want)
		})
	}
}

func TestALaterGapKeepsOnlyRowsThatCanHaveCountedIt(t *testing.T) {
	d, readings, gap := sums(byHour), hourly(2, "a"), lost(99, 101, "")
	r := started(t, d, readings)
	r.store(late("a", 0.7))
	r.expect(d, hours(1, 2), "+0 ~1 -0 =1")

	gap.GoneBy, r.o.Now = hour(250).Millis(), hour(300).Time()
	r.Sources[history.Devices], r.Losses[history.Devices] = nil, []history.Loss{gap}
	r.store(readings...)
	for range 2 { // the second time, the row is from a repair after the loss
		r.store(reading{"a", hour(1.7), hour(290), `"v":5`})
		r.expect(d, hours(1, 2), "+0 ~1 -0 =0, kept 1 in 1..1")
	}
}

func TestAnUnknownTwinKeepsItsRows(t *testing.T) {
	d := sums("$twin.tags.site, " + byHour)
	r := started(t, d, hourly(3, "a", "b"))
	r.store(late("a", 0.7), late("a", 2.7), late("b", 0.7))
	r.o.Twins = func([]string, [][]string) history.TwinAt {
		return func(_ context.Context, q history.TwinRequest) ([]byte, error) {
			if q.Sender.Device == "a" && q.Late && q.EventTime < hour(1).Millis() {
				return nil, history.ErrTwinUnknown
			}
			return northTwin, nil
		}
	}
	r.expect(d, hours(1, 3), "+0 ~2 -0 =3, kept 1 in 1..1 a")
}

// overloaded is an engine on which calls for numbers from 10 on take too long.
type overloaded struct{ execution.FunctionEngine }

func (o overloaded) Run(c *sql.UserCall, limit time.Duration) (windows.Value, time.Duration, error) {
	if c.Args[0].Bigint() >= 10 {
		return windows.Value{}, limit, &sql.Runaway{Reason: "took too long"}
	}
	return o.FunctionEngine.Run(c, limit)
}

func TestAFunctionThatExceedsALimitKeepsItsRows(t *testing.T) {
	for column, want := range map[string]string{"SUM(udf.f(v))": "+0 ~0 -0 =5, kept 1 in 2..2 a", "udf.f(SUM(v))": "+0 ~0 -0 =4, kept 2 in 2..2"} {
		d := define("SELECT " + column + " AS v FROM devices TIMESTAMP BY at GROUP BY deviceId, " + byHour)
		d.Functions = pipeline.FunctionsOf(map[string]string{"f": "function main(x) { return x; }"})
		readings := hourly(3, "a", "b")
		readings[2].members = `"v":10`
		r := started(t, d, readings)
		r.o.Past.Functions = overloaded{r.o.Past.Functions}
		r.expect(d, hours(1, 3), want)
	}
}

func TestAChainReadsItsSourceAsATable(t *testing.T) {
	for _, clause := range []string{"TIMESTAMP BY t", "TIMESTAMP BY $time", "TIMESTAMP BY DATEADD(minute, -30, t)", ""} {
		// With two keys, the records' keys are not the devices.
		writer := sums("site, " + byHour + " HAVING SUM(v) < 20")
		reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output " + clause + " GROUP BY deviceId, " + byDay)
		r := started(t, writer, hourly(5, "a", "b"), func(l *rowid.Label) { l.Incomplete = l.End == hour(4) && l.Group[1] == 'b' })
		r.expect(reader, hours(24, 24), "+2 ~0 -0 =0, kept 0 in 24..24 b")
		r.store(late("a", 0.7), late("a", 1.7), late("a", 1.8))
		r.expect(writer, hours(1, 5), "+0 ~2 -1 =7")
		r.expect(reader, hours(24, 24, "a"), "+0 ~1 -0 =0")
		if want := `update 2 {"deviceId":"a","v":14}`; !slices.Equal(r.changes, []string{want}) {
			t.Errorf("%s: got %q, want %s", clause, r.changes, want)
		}
		r.expect(reader, hours(24, 999), "+0 ~1 -0 =1")
		r.expectIncomplete("daily", false, true, false, false)
	}
}

func TestPayloadFormatsApply(t *testing.T) {
	d, r := define("SELECT MAX(v) AS v FROM meters TIMESTAMP BY at GROUP BY "+byHour), newRig(t)
	d.Format = pipeline.CSV
	r.write("meters", hour(50), nil, fmt.Appendf(nil, "at,v\n%s,7\n%s,off\n%s,9\n", hour(0.5), hour(1), hour(1.5)), nil)
	r.run(r.compile(d), hours(1, 1))

	if len(r.changes) != 1 || strings.ReplaceAll(r.changes[0], `"7"`, "7") != `update 1 {"v":7}` {
		t.Errorf("got %q, want the maximum 7", r.changes)
	}
}

func TestPiecesSkipLaterRecordsThatCannotMatter(t *testing.T) {
	d := sums(byHour)
	r := started(t, d, hourly(420, "a")) // six parts
	r.Sources[history.Devices][2][0].Body = late("a", 30.5).body()
	r.o.Index = new(past.TimeIndex)
	r.expect(d, requested(1, 24), "+0 ~0 -0 =24")
	r.store(reading{"a", hour(40.5), hour(421), `"v":10`})
	if o := r.expect(d, requested(25, 48), "+0 ~2 -0 =22"); o.Records != 46+70+70+1 {
		t.Errorf("the second piece has read %d records, and not its own part, the part with a late reading and the newest parts", o.Records)
	}
	r.o.Followed = []string{"output"}
	if o := r.expect(define("SELECT SUM(v) INTO daily FROM output TIMESTAMP BY t GROUP BY "+byDay), hours(48, 48), "+1 ~0 -0 =0"); o.Records != 25 {
		t.Errorf("the reader of a chain has read %d rows", o.Records)
	}
}

func TestADamagedFileWithdrawsNoRows(t *testing.T) {
	d := sums(byDay)
	r, loss := started(t, d, hourly(96, "a")), lost(70, 96, "")
	r.Damaged = map[int]error{1: &history.FileError{Name: "file", Err: errors.New("damaged")}}
	if _, err := r.compile(d).Run(t.Context(), hours(1, 96), r.o, r.commit); !errors.Is(err, r.Damaged[1]) {
		t.Errorf("without a known loss, the repair gives %q and the error %v", r.changes, err)
	}
	loss.Reason = reasons.LostFile
	r.Losses[history.Devices] = []history.Loss{loss}
	r.expect(d, hours(1, 96), "+0 ~0 -0 =2, kept 2 in 72..96")
}

func TestAPieceStaysWithinItsLimits(t *testing.T) {
	d, r := sums(byHour), newRig(t)
	r.store(hourly(1000, "a", "b")...)
	r.o.Past.MaxMemory, r.o.Past.MaxDisk = 256<<10, 2
	if _, err := r.compile(d).Run(t.Context(), hours(0, 1000), r.o, r.commit); !errors.Is(err, ErrTooLarge) || len(r.changes) > 0 {
		t.Errorf("without disk space, the repair gives %d changes and the error %v", len(r.changes), err)
	}
	r.o.Past.MaxDisk = 0
	r.expect(d, hours(0, 1000), "+2000 ~0 -0 =0")
}

func TestTheOutcomeCountsRecordsWithoutATime(t *testing.T) {
	r := newRig(t)
	r.store(hourly(3, "a", "b")...)
	d := define("SELECT SUM(v) AS v FROM devices TIMESTAMP BY missing GROUP BY deviceId, " + byHour)
	counts := r.expect(d, hours(1, 3), "+0 ~0 -0 =0").Remarks.Counts
	if len(counts) != 1 || counts[0].Kind != remark.NoTime || counts[0].N != 6 {
		t.Errorf("the remarks are %+v", counts)
	}
}
