package pipelines

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestGraceBesideTheQuery(t *testing.T) {
	const windowed = "SELECT deviceId, COUNT(*) AS n INTO o FROM s GROUP BY deviceId, TumblingWindow(second, 10)"
	for _, c := range []struct {
		query, late string
		want        windows.Tick
		refused     string
	}{
		{windowed, "accept", 20 * windows.Second, ""},
		{windowed + " GRACE Duration(second, 20)", "accept", 20 * windows.Second, ""},
		{windowed + " GRACE Duration(second, 30)", "accept", 0, "grace is 20s, but GRACE in the query is 30s"},
		{windowed, "adjust", 0, "GRACE requires that on_late"},
		{"SELECT v INTO o FROM s", "accept", 0, "requires a query with a window"},
	} {
		d := Definition{Name: "p", Query: c.query, Early: DefaultEarly, OnLate: c.late, Grace: 20 * windows.Second}
		q, err := Compile(&d, true)
		if c.refused != "" {
			if err == nil || !strings.Contains(err.Error(), c.refused) {
				t.Errorf("%s, %s: %v", c.query, c.late, err)
			}
			continue
		}
		if err != nil || q[0].Grace != c.want {
			t.Errorf("%s, %s: %v", c.query, c.late, err)
		}
	}
}

func TestACoreKnowsWhatItRuns(t *testing.T) {
	r := newRig(t, Options{}, 0)
	one := Definition{Name: "p", Query: "SELECT v INTO o FROM s", Early: DefaultEarly}
	other := Definition{Name: "q", Query: "SELECT v INTO o FROM s", Early: DefaultEarly}
	if r.core.Runs([]Definition{one}) {
		t.Error("a new core runs a pipeline")
	}
	r.plans([]Definition{one}, nil)
	// A pipeline whose topic comes later joins without a change of the settings.
	if !r.core.Runs([]Definition{one}) || r.core.Runs([]Definition{one, other}) || r.core.Runs([]Definition{other}) || r.core.Runs(nil) {
		t.Error("the core doesn't tell its pipelines from others")
	}
	r.plans([]Definition{one}, map[string]string{"p": "no such topic"})
	if r.core.Runs([]Definition{one}) {
		t.Error("the core runs a pipeline that is suspended")
	}
}
