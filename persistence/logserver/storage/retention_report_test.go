package storage

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Records that a floor holds back do not push newer records of other topics out of the log.
func TestTheSizeLimitSparesNewerRecordsWhileAFloorHoldsOlderOnes(t *testing.T) {
	input, events := at("input", 0), at("events", 0)
	var said bytes.Buffer
	var floor, asked int64
	c := newClock()
	o := c.options(vfs.NewMem())
	o.Logger = slog.New(slog.NewTextHandler(&said, nil))
	o.RetentionBytes = 18 * 301 << 10
	o.Floor = func(topic string, _ int32) (int64, bool) { return floor, topic == input.Topic }
	o.HeldBack = func(_ string, _ int32, before int64) { asked = before }
	l := open(t, o)
	defer l.Close()
	mustCreate(t, l, input.Topic, 1)
	mustCreate(t, l, events.Topic, 1)
	for _, n := range []int{4, 4, 4, 4, 1} {
		fill(t, l, input, n)
		fill(t, l, events, n)
		c.move(time.Minute)
	}
	round := func(wantStarts string, wantEarly, wantHeld int) {
		t.Helper()
		mustKeepUp(t, l)
		if got := fmt.Sprint(starts(t, l, input, events)); got != wantStarts {
			t.Errorf("the topics begin at %s, want %s", got, wantStarts)
		}
		early, held := strings.Count(said.String(), deletedEarlyWarning), strings.Count(said.String(), heldBackWarning)
		if early != wantEarly || held != wantHeld {
			t.Errorf("%d warnings of deleted and %d of kept records, want %d and %d:\n%s", early, held, wantEarly, wantHeld, &said)
		}
	}
	round("[0 8]", 1, 0)
	if asked != 8 {
		t.Errorf("the floor was asked to move to %d, want 8", asked)
	}
	round("[0 8]", 1, 1)
	round("[0 8]", 1, 1)
	floor = 17
	round("[8 8]", 2, 1)
}
