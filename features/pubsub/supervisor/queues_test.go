package supervisor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

type unknownRights struct{ router.Rights }

func (unknownRights) Lookup(context.Context, bus.Principal, string) (router.Grant, error) {
	return nil, device.ErrUnavailable
}

func smallLog(o *Options) { o.LogTopic.RetentionBytes, o.Router.Rights = 1<<20, unknownRights{} }

// leaveSessions stores offline sessions of a user that subscribe to a filter.
func (n *node) leaveSessions(name, filter string, count int) {
	n.rig.Helper()
	records := []state.Record{&state.Upgrade{}}
	for i := range count {
		ref := state.Ref{Key: state.Key{Kind: bus.User, Name: name, ClientID: fmt.Sprint(i)}, Conn: 1}
		records = append(records, &state.Connect{Ref: ref, Process: "p", Expiry: 86400},
			&state.Subscribe{Ref: ref, Add: []state.Filter{{Text: filter, QoS: 1}}}, &state.Disconnect{Ref: ref, Expiry: 86400})
	}
	n.rig.must(n.ready().Router().Append(n.rig.Context(), records...))
}

func TestTheLeaderCopiesQueuesAndAllNodesReportLosses(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a := r.start("a", true, smallLog)
		a.leaveSessions("valve", "x", 1)
		a.leaveSessions("greedy", "big", 1)
		a.publish(false, "x=open")
		queued := r.end(logTopic)
		a.publish(false, slices.Repeat([]string{"big=" + strings.Repeat(".", 100_000)}, 6)...)
		r.eventually("copies after half of the log", func() bool { return a.Needed() > queued })
		end := r.end(logTopic)
		r.eventually("copies for the retention", func() bool { a.HeldBack(); return a.Needed() >= end })
		if a.halt(); a.Loss() != nil {
			r.Errorf("%+v, but the log has all messages", a.Loss())
		}
		r.must(r.log.DeleteRecords(r.Context(), logTopic, 0, a.Needed()))

		b := r.start("b", false, smallLog).ready()
		if got, _, err := b.Router().Read(r.Context(), 0); err != nil || len(got) != 3 || string(got[0].Payload) != "open" {
			r.Errorf("the copies have %d messages: %v", len(got), err)
		}
		r.eventually("the loss", func() bool { return b.Loss() != nil })
		if text := b.Loss().Session; text != `user greedy with the client ID "0"` {
			r.Error(text)
		}
		if r.ahead.Add(int64(lossTime)); b.Loss() != nil {
			r.Error("the loss is still reported after an hour")
		}
	})
}

func TestFewMessagesDoNotSaveManySessions(t *testing.T) {
	withEachLog(t, func(r *rig) {
		r.start("a", true).ready().halt()
		b := r.start("b", false)
		b.leaveSessions("guest", "#", 200)
		k := &saver{s: b.Supervisor, router: b.Router(), savedAt: b.o.Router.Now()}
		if !k.due(false) {
			r.Error("new sessions are not saved")
		}
		k.noteSaved(mark{Position: r.end(logTopic)})
		r.must(k.router.Append(r.Context(), &state.Saved{Position: k.mark.Position}))
		b.publish(false, "x=1")
		r.must(k.router.CatchUp(r.Context()))
		if k.due(false) || !k.due(true) {
			r.Error("after one message, all sessions must be saved only on request")
		}
		if r.ahead.Add(int64(positionEvery)); !k.due(false) {
			r.Error("the sessions are never saved")
		}
	})
}

func TestABackupOnAnyNodeEndsTheDelayOfASave(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a := r.start("a", true)
		a.leaveSessions("guest", "#", 200)
		b := r.start("b", false).ready()
		for range 4 { // the save of the new sessions may include the first messages
			b.retain("x=1")
		}
	})
}
