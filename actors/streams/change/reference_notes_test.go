package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/settings/settingstest"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

func TestNewReferenceDataGetsNotesForTheTopicsThatJoinIt(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	log, _ := logtest.Start(t, logtest.Options{})
	shared := settingstest.Follow(t, log)

	now := (5*windows.Hour + 30*windows.Minute).Time()
	group := &host.Group{}
	group.Log = log
	group.Clock = func() (at, stamp time.Time) { return now, now }
	cat := catalog.New(catalog.Env{Group: group, Settings: shared, Shuffles: []eventlog.TopicSpec{{Name: "shuffle"}}}, nil)
	defer cat.Functions.Close()
	ed := &Editor{Env: cat.Env, catalog: cat}

	d := pipeline.Default()
	d.Name, d.Repair = "p", 4*windows.Hour
	d.References = pipeline.ReferencesOf(pipeline.Reference{Name: "Prices"}, pipeline.Reference{Name: "unused"})
	d.Query = `SELECT SUM(p.cents) AS v INTO bills FROM devices d TIMESTAMP BY at JOIN prices p ON d.tariff = p.id GROUP BY TumblingWindow(hour, 1)
		SELECT MAX(v) AS v INTO peaks FROM devices TIMESTAMP BY at GROUP BY TumblingWindow(hour, 1)`
	check(ed.Tables.Put(t.Context(), nil, references.Upload{Key: "p/prices", Rows: `{"id":"home"}` + "\n"}))

	stamps := settings.Stamps{Newest: 1, Meanings: ed.meaningsOf(&d, nil)}
	deleted, err := stamps.Entry("p")
	check(err)

	ends := windows.Between(windows.Hour, 5*windows.Hour)
	written := map[string]windows.Span{"bills": ends, "peaks": ends}
	newPrices := map[string]string{"p/prices": "new"}

	for name, c := range map[string]struct {
		digests   map[string]string
		written   map[string]windows.Span
		recreated bool
		want      string
	}{
		"a new version":        {digests: newPrices, written: written, want: "bills outdated by 05:00, bills pending from 05:00 to 06:00"},
		"no rows so far":       {digests: newPrices, want: "bills pending from 01:30 to 06:00"},
		"the same rows":        {digests: map[string]string{"p/prices": ed.Tables.Newest("p/prices").Digest}, written: written},
		"data without a join":  {digests: map[string]string{"p/unused": "new"}, written: written},
		"recreated, new data":  {digests: newPrices, written: written, recreated: true, want: "bills outdated by 05:00"},
		"recreated, same data": {written: written, recreated: true},
	} {
		stored := d
		if c.recreated {
			stored = pipeline.Definition{}
		}
		tx := &transaction{digests: c.digests, values: map[string][]byte{deleted.Key: deleted.Value}}
		notes := ed.notesOf(&pending{def: d, earlier: &earlierRuns{written: c.written}}, &stored, tx)

		var got []string
		clock := func(at windows.Tick) string { return at.Time().UTC().Format("15:04") }
		for _, n := range notes {
			switch {
			case n.Cause != reasons.ReferenceChanged:
			case n.Pending:
				got = append(got, fmt.Sprintf("%s pending from %s to %s", n.Topic, clock(n.Ends.After), clock(n.Ends.Last())))
			default:
				got = append(got, fmt.Sprintf("%s outdated by %s", n.Topic, clock(n.Ends.Last())))
			}
		}
		if advice := outdatedAdvice("p", notes); strings.Join(got, ", ") != c.want || (advice != nil) != strings.Contains(c.want, "outdated") {
			t.Errorf("%s: the notes are %q with the advice %q, want %s", name, got, advice, c.want)
		}
	}
}
