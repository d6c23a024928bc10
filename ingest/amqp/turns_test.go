package amqp

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestADeviceWaitsForItselfAloneAndIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all turns
		var done []string
		hold := make(chan struct{})
		all.run(identity{device: "a"}, func() { <-hold })
		for _, work := range []string{"a1", "a2", "b1"} {
			all.run(identity{device: work[:1]}, func() { done = append(done, work) })
		}
		synctest.Wait()
		close(hold)
		synctest.Wait()
		if !slices.Equal(done, []string{"b1", "a1", "a2"}) || len(all.waiting) > 0 {
			t.Errorf("%v, and %d devices are kept", done, len(all.waiting))
		}
	})
}
