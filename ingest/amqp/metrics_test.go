package amqp

import (
	"testing"

	"github.com/Azure/go-amqp"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestDevicesAndTheirMessagesAreCounted(t *testing.T) {
	r := newRig(t, nil)
	r.signIn(r.session(), "good", "hub/devices/d1")
	out, err := r.session().NewSender(r.ctx, "/devices/d1/messages/events", nil)
	r.must(err)
	l, m := r.link(), r.server.metrics
	inner := codec.AppendData(nil, []byte("ab"))
	for _, one := range []*amqp.Message{amqp.NewMessage([]byte("abc")), {Format: codec.FormatBatch, Data: [][]byte{inner, inner}}} {
		_, err := out.SendWithReceipt(r.ctx, one, nil)
		r.must(err)
	}
	for range 3 {
		next(t, l.published).done(nil)
	}
	if got := [3]float64{testutil.ToFloat64(m.devices), testutil.ToFloat64(m.messages), testutil.ToFloat64(m.bytes)}; got != [3]float64{1, 3, 7} {
		t.Errorf("devices, messages and bytes: %v", got)
	}
	r.must(out.Close(r.ctx))
	next(t, l.closed)
	if got := testutil.ToFloat64(m.devices); got != 0 {
		t.Errorf("%v devices after the last has left", got)
	}
}
