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
		want := []bus.Subscription{
			{Filter: "a/#", NoLocal: true, RetainAsPublished: true, RetainHandling: 1},
			{Filter: "$share/g/b", RetainAsPublished: true, RetainHandling: 1},
		}
		if got := take(f.fixture, s.subscribed, "subscriptions"); !slices.Equal(got, want) {
			t.Errorf("the subscriptions are %+v", got)
		}
		if s.hello.Will != nil || len(s.published) > 0 || len(f.refusals) > 0 {
			t.Error("the bridge's state was not ignored")
		}
	}
}

func TestOnlyABridgeGetsNoRetainedMessagesWhenItSubscribesAgain(t *testing.T) {
	f := startBroker(t)
	for will, want := range map[string]byte{"$SYS/broker/connection/pi.hub/state": 1, "lwt": 0} {
		for _, level := range []byte{level311, level5} {
			c, s := f.user(hello{level: level, will: will})
			c.Subscribe(1, "#")
			if got := take(f.fixture, s.subscribed, "subscriptions"); got[0].RetainHandling != want {
				t.Errorf("with level %d and the will %s, the subscription is %+v", level, will, got[0])
			}
		}
	}
}
