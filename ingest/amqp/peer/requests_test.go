package peer

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestTheLinksOfANodeShareTheRoomForAnswers(t *testing.T) {
	h := asker{links: make(chan *Link, 1)}
	c := dialTo(t, h, Limits{}).open()
	var r Requests
	for handle := range uint32(3) {
		name := fmt.Sprint("link-", handle)
		c.send(0, &codec.Attach{Name: name, Handle: handle, Receiver: true, Source: &codec.Source{Address: "$cbs"}, Target: &codec.Target{Address: name}})
		l := <-h.links
		r.Attach(l)
		c.want(&codec.Attach{})
		r.send(r.queueFor(l, name), Message{Payload: make([]byte, answerBytes/2), Settled: true})
	}
	if got := r.waitingBytes(); got != answerBytes {
		t.Errorf("%d bytes wait, want %d", got, answerBytes)
	}
}
