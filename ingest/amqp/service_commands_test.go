package amqp

import (
	"testing"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
)

func TestCommandsThatAreSentWithoutWaitingKeepTheirOrder(t *testing.T) {
	const count = 50
	services := fakeServices{commands: make(chan device.NewCommand, count)}
	r := newServicesRig(t, nil, services)
	r.signIn(r.session(), "messages", "hub/messages")
	out, err := r.session().NewSender(r.ctx, commandsAddress, nil)
	r.must(err)
	to := &amqp.MessageProperties{To: new("/devices/d1/messages/devicebound")}
	for i := range byte(count) {
		_, err := out.SendWithReceipt(r.ctx, &amqp.Message{Properties: to, Data: [][]byte{{i}}}, nil)
		r.must(err)
	}
	for i := range byte(count) {
		if c := next(t, services.commands); c.Body[0] != i {
			t.Fatalf("command %d in place of %d", c.Body[0], i)
		}
	}
}
