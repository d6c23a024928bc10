package doubts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const hour = windows.Hour

// hourly is the grid of hourly windows, for times after 1970.
type hourly struct{}

func (hourly) NextEnd(t windows.Tick) windows.Tick { return (t/hour + 1) * hour }

var (
	pending    = Doubt{State: Pending, Cause: reasons.Reason{Code: reasons.InputChanged}, Pipeline: "p"}
	outdated   = Doubt{State: Outdated, Cause: reasons.Reason{Code: reasons.QueryChanged}, Pipeline: "p"}
	incomplete = Doubt{State: Incomplete, Cause: reasons.Reason{Code: reasons.Restored}, Pipeline: "p"}
	accepted   = Doubt{State: Incomplete, Cause: reasons.Reason{Code: reasons.Restored}, Pipeline: "p", Accepted: true}
)

// entry returns an entry for the windows that end from the first to the last hour.
func entry(device string, first, last int, doubt Doubt) Entry {
	return Entry{Device: device, Ends: windows.Between(windows.Tick(first)*hour, windows.Tick(last)*hour), Doubt: doubt}
}

// row is one window of one device, with one of its doubts.
type row struct {
	device string
	end    windows.Tick
	doubt  Doubt
}

// rowsOf lists the rows that a set puts in doubt, in a table with the devices a, b and c.
func rowsOf(s Set) map[row]bool {
	rows := map[row]bool{}
	for _, e := range s {
		for end := (hourly{}).NextEnd(e.Ends.After); e.Ends.Has(end); end += hour {
			for _, device := range []string{"a", "b", "c"} {
				if e.Device == "" || e.Device == device {
					rows[row{device, end, e.Doubt}] = true
				}
			}
		}
	}
	return rows
}

// randomEntries returns entries that name the devices a and b, but never c. Many begin or end between two windows.
func randomEntries(random *rand.Rand) (all Set) {
	for range random.IntN(8) {
		after := hour + windows.Tick(random.IntN(40))*hour/2 - windows.Tick(random.IntN(2))
		all = append(all, Entry{
			Device: []string{"", "a", "b"}[random.IntN(3)],
			Ends:   windows.Span{After: after, Until: after + windows.Tick(random.IntN(10))*hour/2},
			Doubt:  []Doubt{pending, outdated, accepted}[random.IntN(3)],
		})
	}
	return all
}

func TestASetAgreesWithAListOfRows(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		first, second := randomEntries(random), randomEntries(random)
		s, other := Set(nil).With(hourly{}, first...), Set(nil).With(hourly{}, second...)
		unchanged := slices.Clone(s)

		expect := func(operation string, got Set, want map[row]bool) {
			t.Helper()
			if fmt.Sprint(rowsOf(got)) != fmt.Sprint(want) || !slices.IsSortedFunc(got, byFirstEnd) || !slices.Equal(s, unchanged) {
				t.Fatalf("seed %d: %v %s %v gives %v", seed, s, operation, other, got)
			}
		}
		expect("with", s.With(hourly{}, other...), rowsOf(slices.Concat(first, second)))
		expect("on the grid", s.OnGrid(hourly{}), rowsOf(first))

		index := other.Index()
		inOther := rowsOf(second.Changed(func(e *Entry) { e.Doubt = Doubt{} }))
		common, rest := map[row]bool{}, map[row]bool{}
		for _, e := range first {
			for r := range rowsOf(Set{e}) {
				shared := inOther[row{device: r.device, end: r.end}]
				if index.Overlaps(r.device, windows.Instant(r.end)) != shared {
					t.Fatalf("seed %d: the index of %v is wrong about %v", seed, other, r)
				}

				// An entry for all devices cannot leave out one device. Only such entries have the device c.
				staysWhole := e.Device == "" && !inOther[row{device: "c", end: r.end}]
				if shared {
					common[r] = true
				}
				if !shared || staysWhole {
					rest[r] = true
				}
			}
		}
		expect("in common with", s.Common(other), common)
		expect("without", s.Without(other), rest)
	}
}

func TestAFullSetGetsCoarserButLosesNoWindow(t *testing.T) {
	for name, c := range map[string]struct {
		devices, subjects          int
		keepsDevices, keepsReasons bool
	}{
		"many gaps":    {devices: 3, subjects: 2, keepsDevices: true, keepsReasons: true},
		"many devices": {devices: 5000, subjects: 2, keepsReasons: true},
		"many reasons": {devices: 3, subjects: 5000},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		b := Builder{Grid: hourly{}}
		var added Set
		for range 5 * MaxEntries {
			doubt := []Doubt{outdated, incomplete, accepted}[random.IntN(3)]
			doubt.Cause.Subject = fmt.Sprint("s", random.IntN(c.subjects))
			end := 1 + random.IntN(20_000)

			e := entry(fmt.Sprint("d", random.IntN(c.devices)), end, end, doubt)
			added = append(added, e)
			b.Add(e.Device, e.Ends, e.Doubt)
		}

		s := b.Set()
		if len(s) > MaxEntries {
			t.Errorf("%s: the set has %d entries", name, len(s))
		}
		for _, a := range added {
			covers := func(e Entry) bool {
				if !e.Ends.Covers(a.Ends) {
					return false
				}
				hasDevice := e.Device == a.Device || (e.Device == "" && !c.keepsDevices)
				hasCause := e.Cause == a.Cause || (e.Cause.Code == a.Cause.Code && !c.keepsReasons)
				return hasDevice && hasCause && e.State == a.State && e.Accepted == a.Accepted
			}
			if !slices.ContainsFunc(s, covers) {
				t.Fatalf("%s: the set has lost %+v", name, a)
			}
		}
	}
}

func TestNeighborsAreJoinedAndAPendingEntryKeepsItsAge(t *testing.T) {
	for doubt, since := range map[Doubt]windows.Tick{pending: 10, outdated: 20} {
		older, newer := entry("a", 1, 1, doubt), entry("a", 2, 3, doubt)
		older.Since, newer.Since = 10, 20

		want := Set{entry("a", 1, 3, doubt), entry("a", 5, 5, doubt)}
		want[0].Since = since
		if got := (Set{older}).With(hourly{}, want[1], newer); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestADeviceThatCannotBeStoredStandsForAll(t *testing.T) {
	for _, id := range []string{"\xff", strings.Repeat("d", maxDeviceBytes+1), strings.Repeat("\x01", maxDeviceBytes/2)} {
		if got := Set(nil).With(hourly{}, entry(id, 1, 1, outdated)); !slices.Equal(got, Set{entry("", 1, 1, outdated)}) {
			t.Errorf("%q gives %v", id, got)
		}
	}
}
