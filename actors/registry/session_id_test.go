package registry

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
)

func TestASessionTellsWhoseItIsAndWhenItIsLost(t *testing.T) {
	life := func(start time.Time) *Registry {
		return &Registry{group: &host.Group{GroupOptions: host.GroupOptions{Life: host.NewLife("a/1", start)}}}
	}
	n := life(time.UnixMilli(1_750_000_000_000))
	next := life(time.UnixMilli(1_750_000_000_001))
	id := n.SessionName(n.NewSessionNumber(90*time.Second + time.Millisecond))
	if id == n.SessionName(n.NewSessionNumber(90*time.Second)) {
		t.Error("two sessions have one name")
	}
	if _, gone := n.orphaned(id); gone || ProcessOf(id) != n.group.Life {
		t.Errorf("%s is of %q, which has named it", id, ProcessOf(id))
	}
	if timeout, gone := next.orphaned(id); !gone || timeout != 91*time.Second {
		t.Errorf("%s ends after %v, %v in the next process", id, timeout, gone)
	}
	next.options.Alive = func(process string) bool { return process == n.group.Life }
	if _, gone := next.orphaned(id); gone {
		t.Errorf("%s ends although its process is a member", id)
	}
	for id, want := range map[string]time.Duration{
		id: 91 * time.Second, "00112233445566aa-7": defaultKeepAliveTimeout, "": defaultKeepAliveTimeout,
		"a/1/0": defaultKeepAliveTimeout, "a/1/-5": defaultKeepAliveTimeout, "a/1/x": defaultKeepAliveTimeout, "a/1/99999999999": defaultKeepAliveTimeout,
		"a/1/2": 2 * time.Second,
	} {
		if got := keepAliveTimeout(id); got != want {
			t.Errorf("silence of %q: %v, want %v", id, got, want)
		}
	}
}
