package memory

import (
	"runtime"
	"testing"
	"time"
)

func TestCollectionsAreNotifiedAgainAndAgain(t *testing.T) {
	collected := make(chan struct{}, 1)
	notifyCollections(t.Context(), collected)
	for n := range 3 {
		runtime.GC()
		select {
		case <-collected:
		case <-time.After(time.Minute):
			t.Fatalf("no notification of collection %d", n+1)
		}
	}
}
