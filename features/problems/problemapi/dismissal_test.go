package problemapi

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/warning"
)

func entry(severity warning.Severity, events int64, devices ...string) *Entry {
	return &Entry{Problem: warning.Problem{Severity: severity, Events: events, Affected: int64(len(devices))}, Devices: devices}
}

func TestADismissalEndsWhenItsProblemEndsOrGetsWorse(t *testing.T) {
	d := Dismiss(entry(warning.Major, 100, "a", "b"), Signature{})
	for _, c := range []struct {
		name           string
		now            *Entry
		stays, changes bool
	}{
		{name: "the same", now: entry(warning.Major, 100, "a", "b"), stays: true},
		{name: "some more events", now: entry(warning.Major, 199, "a", "b"), stays: true},
		{name: "some fewer events", now: entry(warning.Major, 60, "a", "b"), stays: true},
		{name: "far fewer events", now: entry(warning.Major, 10, "a", "b"), stays: true, changes: true},
		{name: "milder", now: entry(warning.Minor, 100, "a", "b"), stays: true, changes: true},
		{name: "twice the events", now: entry(warning.Major, 200, "a", "b"), changes: true},
		{name: "more severe", now: entry(warning.Critical, 100, "a", "b"), changes: true},
		{name: "one more device", now: entry(warning.Major, 100, "a", "b", "c"), changes: true},
		{name: "another device in the place of one", now: entry(warning.Major, 100, "a", "c"), changes: true},
		{name: "ended", changes: true},
	} {
		if next, changed := d.Follow(c.now); (next != nil) != c.stays || changed != c.changes {
			t.Errorf("%s: the dismissal became %+v, changed %v", c.name, next, changed)
		}
	}
}

func TestADeviceThatRecoversAndFailsAgainIsListedAgain(t *testing.T) {
	both := entry(warning.Minor, 0, "a", "b")
	d := Dismiss(both, Signature{By: "ops"})

	narrowed, _ := d.Follow(entry(warning.Minor, 0, "a"))
	if narrowed == nil || narrowed.By != "ops" || narrowed.Covers(both) {
		t.Errorf("after b has recovered, the dismissal is %+v", narrowed)
	}
}

func TestRankPutsTheWorstFirstAndEachProblemOnce(t *testing.T) {
	problem := func(subject string, severity warning.Severity) Entry {
		return Entry{Problem: warning.Problem{Code: "c", Subject: subject, Severity: severity, Message: "it is " + string(severity)}}
	}
	list := Rank([]Entry{problem("b", warning.Minor), problem("a", warning.Minor), problem("z", warning.Critical), problem("b", warning.Major)})

	var got []string
	for _, e := range list {
		got = append(got, e.Subject+": "+e.Message)
	}
	if want := []string{"z: It is critical.", "b: It is major.", "a: It is minor."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
