package router

import (
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"testing"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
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

func TestTheOldestOfflineSessionOfALoginGivesWay(t *testing.T) {
	login := bus.Principal{Kind: bus.Login, Name: "fleet"}
	for name, tt := range map[string]struct {
		who      bus.Principal
		sessions int
		bytes    int64
		want     error
	}{
		"client IDs": {login, state.MaxClientsPerUser, 0, nil},
		"memory":     {login, 100, 70_000, nil},
		"a user":     {bus.Principal{Kind: bus.User, Name: "app"}, state.MaxClientsPerUser, 0, bus.ErrQuota},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			n := r.start("a")
			ref := func(i int) state.Ref { return state.Ref{Key: state.KeyOf(tt.who, strconv.Itoa(i)), Conn: 2} }
			exists := func(i int) (ok bool) {
				n.View(func(st *state.State) { ok = st.Session(ref(i).Key) != nil })
				return ok
			}

			// The first session stays connected, and the others belong to a deleted owner of the same name.
			n.connect(bus.Hello{Who: tt.who, ClientID: "0", SessionExpiry: 60})
			var records []state.Record
			for i := 1; i < tt.sessions; i++ {
				records = append(records, &state.Connect{Ref: ref(i), Process: "a", Generation: "0", Expiry: 60}, &state.Disconnect{Ref: ref(i), Expiry: 60})
			}
			r.must(n.Append(t.Context(), append(records, &state.Limits{SessionBytes: tt.bytes})...))

			next := &client{ready: make(chan struct{}), ended: make(chan ingest.Reason, 1)}
			close(next.ready)
			_, err := n.Connect(t.Context(), bus.Hello{Who: tt.who, ClientID: "new", CleanStart: true}, outlet{next})
			if !errors.Is(err, tt.want) {
				t.Fatal(err)
			}
			if connected, oldest, newest := exists(0), exists(1), exists(tt.sessions-1); !connected || !newest || oldest != (err != nil) {
				t.Errorf("kept the connected session: %t, the oldest: %t, the newest: %t", connected, oldest, newest)
			}
		})
	}
}
