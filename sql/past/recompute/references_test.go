package recompute

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// joining returns a definition with the reference data Prices, which follows a topic unless that is empty.
func joining(query, topic string) pipeline.Definition {
	d := define(query)
	d.References = pipeline.ReferencesOf(pipeline.Reference{Name: "Prices", Topic: topic})
	return d
}

func TestARepairJoinsTheGivenVersionOfAFile(t *testing.T) {
	d := joining("SELECT d.deviceId, SUM(d.v * p.cents) AS v INTO sums FROM devices d TIMESTAMP BY at "+
		"JOIN prices p ON d.deviceId = p.id GROUP BY d.deviceId, "+byHour, "")
	r := newRig(t)
	r.store(late("a", 0.5), late("b", 0.5))

	if _, err := r.compile(d).Run(t.Context(), hours(1, 1), r.o, r.commit); err == nil || !strings.Contains(err.Error(), "no data for the reference prices") {
		t.Errorf("without a table, the error is %v", err)
	}

	for _, step := range []struct {
		cents int
		want  string
	}{{cents: 3, want: "+1 ~0 -0 =0"}, {cents: 4, want: "+0 ~1 -0 =0"}} {
		table, err := sql.NewTable(fmt.Sprintf(`{"id":"a","cents":%d}`+"\n", step.cents))
		if err != nil {
			t.Fatal(err)
		}
		r.o.References = map[string]*sql.Table{"prices": table}

		r.expect(d, hours(1, 1), step.want)
		if want := fmt.Sprintf(`"v":%d`, 10*step.cents); len(r.changes) != 1 || !strings.Contains(r.changes[0], want) {
			t.Errorf("the changes are %q, want %s", r.changes, want)
		}
	}
}

func TestOnlyTheStreamsDeviceKeepsDevicesApartInAJoin(t *testing.T) {
	for _, source := range []string{"devices", "daily"} {
		for key, want := range map[string]bool{"d.deviceId": true, "p.deviceId": false} {
			query := "SELECT COUNT(*) FROM " + source + " d JOIN prices p ON d.site = p.site GROUP BY " + key + ", " + byHour
			if got := newRig(t).compile(joining(query, "")).Plan.PerDevice; got != want {
				t.Errorf("%s: PerDevice is %t", query, got)
			}
		}
	}
}

func TestARefusalAdvisesOnlyWhatWorks(t *testing.T) {
	const joined, sessions = "SELECT COUNT(*) FROM devices d JOIN prices p ON d.deviceId = p.id GROUP BY ", "SessionWindow(minute, 1, 9)"
	for name, c := range map[string]struct {
		definition pipeline.Definition
		ending     string
	}{
		"a topic":              {definition: joining(joined+byHour, "prices"), ending: "upload the data as a file, or put it into tags"},
		"sessions":             {definition: define("SELECT COUNT(*) FROM devices GROUP BY " + sessions), ending: "gemello sql --by measured"},
		"sessions with a file": {definition: joining(joined+sessions, ""), ending: "only for tumbling and hopping windows"},
	} {
		if _, err := Compile(c.definition, CompileOptions{}); err == nil || !strings.HasSuffix(err.Error(), c.ending) {
			t.Errorf("%s: got %v, want the ending %q", name, err, c.ending)
		}
	}
}
