package admission

import (
	"context"
	"testing"
)

func TestALifetimeEndsItsChildrenOnce(t *testing.T) {
	var awaited, unused lifetime
	child, cancel := context.WithCancel(&awaited)
	defer cancel()
	for _, life := range []*lifetime{&awaited, &unused} {
		if life.Err() != nil || !life.end() || life.end() || life.Err() == nil {
			t.Errorf("the lifetime has not ended exactly once: %v", life.Err())
		}
		<-life.Done()
	}
	if child.Err() == nil {
		t.Error("the child is still alive when end has returned")
	}
}
