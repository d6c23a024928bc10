package monitor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheHealthCheckOfAClusterDoesNotWaitForASlowCore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		quick := func(context.Context) []bool { return []bool{true} }
		stuck := func(ctx context.Context) []bool { <-ctx.Done(); return []bool{false} }
		var p CoreProbe
		for i, step := range []struct {
			ask             func(context.Context) []bool
			inCluster, want bool
		}{{quick, true, true}, {stuck, true, true}, {stuck, true, false}, {quick, true, true}, {stuck, false, false}} {
			if got := p.Answers(step.ask, step.inCluster)[0]; got != step.want {
				t.Errorf("step %d: the core counts as answering: %t", i, got)
			}
			<-time.After(answerWithin)
		}
	})
}
