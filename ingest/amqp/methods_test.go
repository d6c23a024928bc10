package amqp

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/Azure/go-amqp"
)

func TestTheIDOfACallComesBackAsUUIDOrText(t *testing.T) {
	for _, rid := range []string{"0", strconv.FormatUint(math.MaxUint64, 36)} {
		u := correlationOf(rid)
		for _, back := range []any{u, u.String(), strings.ToUpper(u.String())} {
			if got := ridOf(back); got != rid {
				t.Errorf("%v is %q, want %q", back, got, rid)
			}
		}
	}
	for _, other := range []any{nil, "30", uint64(30), "no id"} {
		if got := ridOf(other); got != "" {
			t.Errorf("%v is %q", other, got)
		}
	}
}

func TestCallsWaitForCreditAndForRoom(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	calls, err := s.NewReceiver(r.ctx, "/devices/d1/methods/devicebound", &amqp.ReceiverOptions{Credit: 1})
	r.must(err)
	l := r.link()
	for i := range 10 {
		if !l.session.Method(strconv.Itoa(i), strconv.Itoa(i), make([]byte, 50_000)) {
			t.Fatalf("call %d finds the device offline", i)
		}
	}
	for i := range 10 {
		m, err := calls.Receive(r.ctx, nil)
		r.must(err)
		if got := m.ApplicationProperties[methodName]; got != strconv.Itoa(i) {
			t.Fatalf("call %v in place of %d", got, i)
		}
	}
}
