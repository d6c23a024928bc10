package amqp

import (
	"context"
	"net/netip"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/edgebatch"
)

// acceptingBatchLink accepts every batch.
type acceptingBatchLink struct{}

func (acceptingBatchLink) Take([]byte) (edgebatch.Answer, error) { return edgebatch.Answer{}, nil }
func (acceptingBatchLink) Close()                                {}

func TestAForwardedBatchIsSettledBeforeItIsAnswered(t *testing.T) {
	f := openFramesTo(t, Options{
		IsEdge:  func(context.Context, string) (bool, error) { return true, nil },
		Batches: func(string, string, netip.AddrPort, func()) BatchLink { return acceptingBatchLink{} },
	}, "good", "hub/devices/gateway")
	address := edgebatch.Address("gateway")
	f.send(&codec.Attach{Name: "answers", Handle: 2, Receiver: true, Source: &codec.Source{Address: address}})
	await[*codec.Attach](f)
	f.send(&codec.Flow{Handle: new(uint32(2)), IncomingWindow: 1000, OutgoingWindow: 1000, LinkCredit: 1})
	f.attach(3, address)

	f.transfer(codec.Transfer{Handle: 3}, 1, plain([]byte("batch")))
	if d := await[*codec.Disposition](f); d.First != 1 || d.State.Outcome != codec.Accepted {
		t.Fatalf("got %+v, want the batch accepted", d)
	}
	await[*codec.Transfer](f) // fails if the wait for the disposition has skipped the answer
}
