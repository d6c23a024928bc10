package timezone

import (
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestZonesKnowSinceWhenTheirRulesHaveChanged(t *testing.T) {
	for name, want := range map[string]string{
		"America/Vancouver":     "2026-11-01T09:00:00Z",
		"canada/pacific":        "2026-11-01T09:00:00Z",
		"Morocco Standard Time": "2026-09-20T01:00:00Z",
		"Asia/Tehran":           "1979-05-25T20:30:00Z",
	} {
		zone, _ := Find(name)
		former, since, changed := zone.Under("2025c")
		if !changed || since != instant(t, want) {
			t.Errorf("%s has changed: %t, since %v, want since %s", name, changed, since.Time(), want)
		}

		if zone.Local(since-1) != former.Local(since-1) || zone.Local(since) == former.Local(since) {
			t.Errorf("the former rules of %s do not begin to differ at %v", name, since.Time())
		}
	}
}

func TestDecemberBeginsAnHourEarlierInVancouver(t *testing.T) {
	zone, _ := Find("America/Vancouver")
	former, _, _ := zone.Under("2025c")
	midnight := instant(t, "2026-12-01T00:00:00Z")

	if got := zone.UTC(midnight); got != midnight+7*windows.Hour {
		t.Errorf("December begins at %v", got.Time())
	}
	if got := former.UTC(midnight); got != midnight+8*windows.Hour {
		t.Errorf("December began at %v under the former rules", got.Time())
	}
}

func TestOtherZonesHaveNotChanged(t *testing.T) {
	for _, c := range []struct{ name, version string }{
		{"Europe/Rome", "2025c"},
		{"Europe/Amsterdam", "2025c"}, // it differs only before 1970
		{"Pacific Standard Time", "2025c"},
		{"-08:00", "2025c"},
		{"America/Vancouver", Version()},
		{"America/Vancouver", "1999a"},
	} {
		zone, _ := Find(c.name)
		if former, since, changed := zone.Under(c.version); changed || former != zone {
			t.Errorf("%s differs from version %s since %v", c.name, c.version, since.Time())
		}
	}
}

func TestFirstChangeIgnoresTheLastCentury(t *testing.T) {
	// Moldova has changed its clocks an hour later since 2022.
	if first, found := FirstChange("2025c"); !found || first != instant(t, "2022-03-27T00:00:00Z") {
		t.Errorf("the first change is at %v (%t)", first.Time(), found)
	}
	if first, found := FirstChange(Version()); found {
		t.Errorf("the present rules differ from themselves at %v", first.Time())
	}
}

func TestEarlierVersionsHaveOnlyZonesThatDiffer(t *testing.T) {
	for version, zones := range releases() {
		if version == Version() {
			continue
		}

		for name := range zones {
			zone, found := Find(name)
			if !found {
				t.Fatalf("%s of version %s has disappeared", name, version)
			}
			if _, _, changed := zone.Under(version); !changed {
				t.Errorf("%s of version %s equals the present zone", name, version)
			}
		}
	}
}
