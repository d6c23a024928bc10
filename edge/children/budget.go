package children

import (
	"time"

	"github.com/gemello/gemello/device"
)

// occasion says why the gateway would ask the hub for an identity.
type occasion uint8

const (
	unknown   occasion = iota // the gateway has no such identity
	refused                   // the stored identity refuses the client, but may be outdated
	accepted                  // the stored identity accepts the client, but may be outdated
	renewed                   // like refused, for a certificate of the hub's CA that may be newer than the stored identity
	certified                 // like accepted, for a certificate of the hub's CA
)

// rate allows burst questions at once, and then one in each interval.
type rate struct {
	burst    int
	interval time.Duration
}

// rates limit the questions about one identity. A device that was just enabled or given a new key
// gets in at once, and a device that retries for ever costs one question a minute.
var rates = [...]rate{
	unknown:   {1, time.Minute},
	refused:   {10, time.Minute},
	accepted:  {10, 10 * time.Minute},
	renewed:   {10, 5 * time.Second}, // a device may have used up its questions with an expired certificate
	certified: {10, 5 * time.Second}, // a revocation must also reach a child that only uses HTTPS
}

// strangers limits the questions about all unknown identities together.
var strangers = rate{64, 2 * time.Second}

// budget decides when the gateway may ask the hub for an identity.
//
// Each bucket is the time at which it will be full again, so a bucket whose time has passed can be
// forgotten. A client that invents IDs gets a bucket only when the common bucket allows a question,
// which bounds the map by the number of known identities plus about a hundred. Times are those of a
// monotonic clock. A budget is not safe for concurrent use.
type budget struct {
	buckets   map[bucketKey]time.Duration
	strangers time.Duration
	sweepAt   int // the size at which full buckets are forgotten
}

type bucketKey struct {
	ref device.Ref
	why occasion
}

// verdict is the answer of a budget.
type verdict uint8

const (
	ask     verdict = iota
	tooSoon         // the identity was asked for recently
	crowded         // too many unknown identities were asked for
)

// take returns the bucket after one more question, and whether the rate allows the question.
func (r rate) take(full, now time.Duration) (time.Duration, bool) {
	next := max(full, now) + r.interval
	return next, next-now <= time.Duration(r.burst)*r.interval
}

// take counts a question if it may be asked.
func (b *budget) take(ref device.Ref, why occasion, now time.Duration) verdict {
	key := bucketKey{ref, why}
	own, ok := rates[why].take(b.buckets[key], now)
	if !ok {
		return tooSoon
	}
	if why == unknown {
		common, ok := strangers.take(b.strangers, now)
		if !ok {
			return crowded
		}
		b.strangers = common
	}
	if len(b.buckets) >= b.sweepAt {
		kept := map[bucketKey]time.Duration{}
		for k, full := range b.buckets {
			if full > now {
				kept[k] = full
			}
		}
		b.buckets, b.sweepAt = kept, 2*len(kept)+64
	}
	b.buckets[key] = own
	return ask
}

// refill forgets the questions about an identity that has changed on the hub.
func (b *budget) refill(ref device.Ref) {
	for why := range rates {
		delete(b.buckets, bucketKey{ref, occasion(why)})
	}
}
