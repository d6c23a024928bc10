package peer

import (
	"testing"
	"testing/synctest"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestDispositionsAreCombinedButNotOvertaken(t *testing.T) {
	answer := func(_, answers *Link) { answers.Send(Message{Payload: []byte("answer"), Settled: true}) }
	expired := Errorf(Unauthorized, "the token has expired")
	for name, tc := range map[string]struct {
		answerChannel uint16
		afterSettling func(requests, answers *Link)
		want          codec.Body
	}{
		"answer in the same session": {0, answer, &codec.Transfer{}},
		"answer in another session":  {1, answer, &codec.Transfer{}},
		"end of the link":            {0, func(l, _ *Link) { l.End(expired) }, &codec.Detach{}},
		"end of the session":         {0, func(l, _ *Link) { l.EndSession(func(*Link) bool { return true }, expired) }, &codec.End{}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := asker{links: make(chan *Link, 1)}
				c := dialTo(t, h, Limits{}).open()
				c.send(1, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
				c.send(0, &codec.Attach{Name: "requests", Target: &codec.Target{Address: "a"}})
				requests := <-h.links
				taken := make(chan Delivery, 1)
				requests.Take(Inbound{Credit: 100, Take: func(d Delivery) { taken <- d }})
				c.want(&codec.Flow{})
				c.send(tc.answerChannel, &codec.Attach{Name: "answers", Handle: 1, Receiver: true, Source: &codec.Source{Address: "a"}})
				answers := <-h.links
				answers.Give(Outbound{Ready: func() {}})
				c.send(tc.answerChannel, &codec.Flow{Handle: id(1), IncomingWindow: 100, LinkCredit: 1})
				// The writer blocks until the client reads the attach, so the next frames leave together.
				synctest.Wait()

				for n := range uint32(3) {
					c.send(0, &codec.Transfer{DeliveryID: id(n), Payload: []byte("request")})
					(<-taken).Settle(codec.State{Outcome: codec.Accepted})
				}
				tc.afterSettling(requests, answers)

				c.want(&codec.Attach{})
				first := c.next()
				if d, ok := first.(*codec.Disposition); !ok || d.First != 0 || d.Last != 2 {
					t.Fatalf("the first frame is %T %+v, want one disposition for all requests", first, first)
				}
				if second := c.next(); !sameType(second, tc.want) {
					t.Errorf("the second frame is %T, want %T", second, tc.want)
				}
			})
		})
	}
}
