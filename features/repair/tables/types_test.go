package tables

import (
	"testing"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

func meter(drivers ...uint32) []pastsql.TypeUse {
	return []pastsql.TypeUse{{Name: "meter", Drivers: drivers}}
}

// staleMeter has readings of the device a in the windows 81 and 82 that a reread would change.
func staleMeter(drivers ...uint32) []pastsql.TypeUse {
	uses := meter(drivers...)
	uses[0].Arrived, uses[0].Devices = windows.Between(80*hour+1, 82*hour), []string{"a"}
	uses[0].Measured = uses[0].Arrived
	return uses
}

// see shows a table some types, in a hub whose readings up to a time have expired.
func see(t *testing.T, table *Table, uses []pastsql.TypeUse, expired windows.Tick) (pending doubts.Set) {
	t.Helper()
	pending = table.SeeTypes(uses, expired, now)
	if !table.HasSeen(uses) {
		t.Errorf("the table has not seen %+v", uses)
	}
	return pending
}

func TestWindowsAwaitARereadAndArePendingAfterIt(t *testing.T) {
	const awaiting = "a 81-82 outdated needs-reread"
	table := newTable()
	expect(t, see(t, table, meter(1), 0))
	expect(t, table.Entries)

	expect(t, see(t, table, staleMeter(2), 0))
	expect(t, table.Entries, awaiting)
	expect(t, table.Curable())

	expect(t, see(t, table, meter(2), 0), awaiting)
	expect(t, table.Entries)
}

func TestAcceptedReadingsAwaitNoRereadUntilTheirDriverChangesAgain(t *testing.T) {
	const accepted = "a 81-82 outdated needs-reread accepted"
	table := newTable()
	see(t, table, staleMeter(1), 0)
	table.Accept(nil, now)

	see(t, table, staleMeter(1, 2), 0)
	expect(t, table.Entries, accepted)
	see(t, table, staleMeter(3), 0)
	expect(t, table.Entries, "a 81-82 outdated driver-changed accepted", "a 81-82 outdated needs-reread")
}

func TestAChangedDriverOutdatesTheWindowsWhoseReadingsHaveExpired(t *testing.T) {
	outdated := []string{"1-10 outdated driver-changed"}
	for name, c := range map[string]struct {
		steps [][]pastsql.TypeUse
		want  []string
	}{
		"a first type":              {steps: [][]pastsql.TypeUse{meter(1)}},
		"a further driver":          {steps: [][]pastsql.TypeUse{meter(1), meter(1, 2)}},
		"a deleted type":            {steps: [][]pastsql.TypeUse{meter(1), nil, meter(1)}},
		"a changed driver":          {steps: [][]pastsql.TypeUse{meter(1), meter(2)}, want: outdated},
		"a new field for the query": {steps: [][]pastsql.TypeUse{meter(), meter(1)}, want: outdated},
		"a successor of that name":  {steps: [][]pastsql.TypeUse{meter(1), nil, meter(2)}, want: outdated},
	} {
		t.Run(name, func(t *testing.T) {
			table := newTable()
			for _, uses := range c.steps {
				see(t, table, uses, 10*hour)
			}
			expect(t, table.Entries, c.want...)
		})
	}
}
