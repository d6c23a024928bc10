package recorder

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
)

// inParts is like as, for a request after which the import waits a minute for another.
func (r *editRig) inParts(id string, raw bool) *editRig {
	r.as(id, raw, start).origin.Patience = time.Minute
	return r
}

func (r *editRig) wantOverdue(n *node, want ...string) {
	r.t.Helper()
	var got []string
	for _, im := range n.Overdue() {
		got = append(got, im.ID)
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("the overdue imports are %q, want %q", got, want)
	}
}

func TestAnImportIsOverdueOnlyIfItsUndoLosesNothing(t *testing.T) {
	r, x := newEditRig(t), []string{"x"}
	n := r.node()
	n.mustWork()

	r.inParts("complete", false).mustAdopt(n, 1, "a", x, 1)
	r.as("complete", false, start).mustAdopt(n, 1, "a", x, 2)
	r.inParts("replacing", true).mustAdopt(n, 1, "a", x, 1)
	r.mustAdopt(n, 1, "b", x, 1)
	r.inParts("repeated", false).mustAdopt(n, 1, "c", x, 1)
	r.as("repetition", false, start).mustAdopt(n, 1, "c", x, 1, 2)
	r.inParts("broken", false).mustAdopt(n, 1, "d", x, 1)
	r.wantOverdue(n)

	r.idle(n, 2*time.Minute)
	r.wantOverdue(n, "broken")
	if stored, _ := json.Marshal(n.Overdue()); !strings.Contains(string(stored), `"due":`) {
		t.Errorf("the import is stored as %s", stored)
	}
	for id, want := range map[string]int64{"repeated": 0, "broken": 1} {
		if removed, err := n.UndoOverdue(t.Context(), manifest.RandomID(), id); removed != want || err != nil {
			t.Errorf("undoing %s has removed %d rows, want %d: %v", id, removed, want, err)
		}
	}

	r.origin.Continues = true
	if _, err := r.adopt(n, "d", x, 2); !errors.Is(err, errUndone) {
		t.Errorf("the late request gives %v", err)
	}
}

func TestOnlyARequestWithoutACommitCanBeAbandoned(t *testing.T) {
	r := newEditRig(t).as("i", false, start)
	var dropped []string
	n := r.node(func(o *Options) {
		o.IsWanted = func(request string) bool { return !slices.Contains(dropped, request) }
	})
	n.mustWork()
	r.mustAdopt(n, 2, "a", []string{"x"}, 1, 2)

	committed := n.manifestOf(t.Context(), history.Devices).Receipts[0].Request
	for request, want := range map[string]int64{committed: 2, "late": 0} {
		rows, err := n.Abandon(t.Context(), request, func(_ context.Context, request string) error {
			dropped = append(dropped, request)
			return nil
		})
		if rows != want || err != nil {
			t.Errorf("abandoning %s gives %d rows, want %d: %v", request, rows, want, err)
		}
	}

	if _, err := n.Undo(t.Context(), "late", "i"); !errors.Is(err, errAbandoned) || len(dropped) != 1 {
		t.Errorf("the abandoned undo gives %v, and %q were dropped", err, dropped)
	}
	r.check(n)
}
