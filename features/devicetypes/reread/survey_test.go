package reread

import (
	"context"
	"testing"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/pastsql"
)

// busyPast has no place for another query, and notes how long its caller would have waited for one.
type busyPast struct {
	*rig
	patience time.Duration
}

func (b *busyPast) AdmitRepair(ctx context.Context, _ bool) (*pastsql.RepairPlace, error) {
	deadline, _ := ctx.Deadline()
	b.patience = time.Until(deadline)
	return nil, context.DeadlineExceeded
}

func TestAnApplyAnswersInTimeWhileQueriesHoldAllPlaces(t *testing.T) {
	r := newRig(t)
	busy := &busyPast{rig: r}
	r.s.Past = busy

	warnings := r.apply(number, "{select: {t: raw}}")
	if busy.patience <= 0 || busy.patience > client.Timeout/2 {
		t.Errorf("the survey waits for %v, and the client for %v", busy.patience, client.Timeout)
	}
	r.want(warnings, "1")
}
