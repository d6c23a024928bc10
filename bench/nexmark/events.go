package nexmark

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Of every 50 events, the first is a person, the next three are auctions, and the rest are bids.
const (
	cycle            = 50
	auctionsPerCycle = 3
	firstID          = 1000

	eventsPerMillisecond = 10
	openAuctions         = 100  // that bids go to
	activePersons        = 1000 // who bid and sell
	lead                 = 10   // bids and auctions may name what does not exist yet
	hotEvery             = 100  // one auction, seller or bidder in so many is hot
)

// start is the time of the first event.
var start = time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)

// generator makes the events, with the proportions, hot keys and sizes that are usual for NEXMark.
// The same number of events always has the same bytes.
type generator struct {
	r       *rand.Rand
	letters []byte
}

func newGenerator() *generator {
	g := &generator{r: rand.New(rand.NewPCG(2002, 0)), letters: make([]byte, 1<<20)}
	for i := range g.letters {
		g.letters[i] = 'a' + byte(g.r.IntN(26))
	}
	return g
}

func timeOf(event int64) int64 { return start.UnixMilli() + event/eventsPerMillisecond }

// appendEvent appends the JSON of the event with a number.
func (g *generator) appendEvent(b []byte, n int64) []byte {
	person, place, ts := n/cycle, n%cycle, timeOf(n)
	auction := person*auctionsPerCycle + min(place, auctionsPerCycle) - 1 // the newest one
	switch {
	case place == 0:
		return fmt.Appendf(b, `{"kind":0,"ts":%d,"person":{"id":%d,"name":"%s %s","email":"%s@%s.example","creditCard":"%016d","city":"%s","state":"%s","extra":"%s"}}`,
			ts, firstID+person, g.text(6), g.text(8), g.text(7), g.text(5), g.r.Int64N(1e16), g.text(9), g.pick("AZ", "CA", "ID", "OR", "WA", "WY"), g.text(120))
	case place <= auctionsPerCycle:
		seller, price := person/hotEvery*hotEvery, g.price()
		if g.r.IntN(4) == 0 {
			seller = g.recent(person, activePersons)
		}
		const lifetime = openAuctions * cycle / auctionsPerCycle / eventsPerMillisecond // on average
		return fmt.Appendf(b, `{"kind":1,"ts":%d,"auction":{"id":%d,"itemName":"%s","description":"%s","initialBid":%d,"reserve":%d,"expires":%d,"seller":%d,"category":%d,"extra":"%s"}}`,
			ts, firstID+auction, g.text(12), g.text(60), price, price+g.price(), ts+1+g.r.Int64N(2*lifetime), firstID+seller, 10+g.r.IntN(5), g.text(380))
	}
	bidder, on := person/hotEvery*hotEvery+1, auction/hotEvery*hotEvery
	if g.r.IntN(4) == 0 {
		bidder = g.recent(person, activePersons)
	}
	if g.r.IntN(2) == 0 {
		on = g.recent(auction, openAuctions)
	}
	channel, parameter := g.pick("Apple", "Google", "Facebook", "Baidu"), ""
	if id := g.r.IntN(20_000); id < 10_000 {
		if channel = fmt.Sprint("channel-", id); id%10 != 0 {
			parameter = fmt.Sprint("&channel_id=", id)
		}
	}
	return fmt.Appendf(b, `{"kind":2,"ts":%d,"bid":{"id":%d,"auction":%d,"bidder":%d,"price":%d,"channel":"%s","url":"https://www.example.com/%s/%s/%s/item.htm?query=1%s","extra":"%s"}}`,
		ts, n, firstID+on, firstID+bidder, g.price(), channel, g.text(4), g.text(4), g.text(4), parameter, g.text(68))
}

// text returns random letters, on average as many as size.
func (g *generator) text(size int) []byte {
	n := size - size/5 + g.r.IntN(2*(size/5)+1)
	from := g.r.IntN(len(g.letters) - n)
	return g.letters[from : from+n]
}

func (g *generator) pick(choices ...string) string { return choices[g.r.IntN(len(choices))] }

// price is between 1 and a million dollars, in cents.
func (g *generator) price() int64 { return int64(math.Pow(10, g.r.Float64()*6) * 100) }

// recent picks one of the newest ids.
func (g *generator) recent(newest, among int64) int64 {
	oldest := max(newest-among, 0)
	return oldest + g.r.Int64N(newest-oldest+1+lead)
}

// produce writes the events to the partitions of a topic in turn, without keys. A last record in
// each partition is two hours later and closes all windows.
func produce(ctx context.Context, seeds []string, topic string, partitions int32, events int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(20*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	var failure atomic.Pointer[error]
	send := func(n, ts int64, value []byte) {
		client.Produce(ctx, &kgo.Record{Partition: int32(n / cycle % int64(partitions)), Timestamp: time.UnixMilli(ts), Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				failure.CompareAndSwap(nil, &err)
			}
		})
	}
	g := newGenerator()
	for n := int64(0); n < events && failure.Load() == nil; n++ {
		send(n, timeOf(n), g.appendEvent(make([]byte, 0, 320), n))
	}
	end := timeOf(events) + 2*time.Hour.Milliseconds()
	for p := range int64(partitions) {
		send(p*cycle, end, fmt.Appendf(nil, `{"kind":3,"ts":%d}`, end))
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	if err := failure.Load(); err != nil {
		return fmt.Errorf("cannot write the events to the topic %s: %w", topic, *err)
	}
	return nil
}
