package mqtt

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestAMosquittoBridgeWorksWithItsDefaults(t *testing.T) {
	const state = "$SYS/broker/connection/pi.hub/state"
	f := startBroker(t)
	for _, h := range []hello{{level: 0x84, will: state}, {level: 0x83, name: "MQIsdp", will: state}} {
		c, s := f.user(h)
		c.Level = level311
		c.publish(2|1, state, 1, "1")
		c.Acked(1)
		c.Subscribe(0, "a/#", "$share/g/b")
		want := []bus.Subscription{{Filter: "a/#", NoLocal: true, RetainAsPublished: true}, {Filter: "$share/g/b", RetainAsPublished: true}}
		if got := take(f.fixture, s.subscribed, "subscriptions"); !slices.Equal(got, want) {
			t.Errorf("the subscriptions are %+v", got)
		}
		if s.hello.Will != nil || len(s.published) > 0 || len(f.refusals) > 0 {
			t.Error("the bridge's state was not ignored")
		}
	}
}
