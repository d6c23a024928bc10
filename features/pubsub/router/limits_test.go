package router

import (
	"encoding/json"
	"errors"
	"math"
	"testing"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestResumedSessionsStayWithinTheShare(t *testing.T) {
	r := newRig(t)
	n := r.start("a", func(o *Options) { o.SubscriptionBytes = 100_000 })
	filters := numbered("x", 200)
	n.connect(user("one", 60), filters...).leave(false)
	two := n.connect(user("two", 60), filters...)
	n.connect(user("three", 60), filters[:100]...)
	resume := user("one", 60)
	resume.CleanStart = false
	if _, err := n.Connect(t.Context(), resume, outlet{two}); !errors.Is(err, bus.ErrQuota) {
		t.Fatal(err)
	}
	two.leave(false)
	n.connect(resume)
}

func TestRecordBytesIsAnUpperBound(t *testing.T) {
	f := state.Filter{Text: "a<", ID: 1<<28 - 1, QoS: 2, NoLocal: true, RetainAsPublished: true}
	text, err := json.Marshal(map[string]state.Subscription{f.Text: {Filter: f, Since: math.MaxInt64}})
	if estimate := recordBytes(f.Text, false); err != nil || len(text) > estimate {
		t.Errorf("%s has more than %d bytes: %v", text, estimate, err)
	}
}
