package fleet

import "time"

const (
	// maxCatchUp is how much lost time a pace makes up for, such as the round trip of the previous batch.
	maxCatchUp = 500 * time.Millisecond
	// maxBatch keeps the batch of a very high rate within the range of an int.
	maxBatch = 1 << 20
)

// pace spreads batches of offers so that they keep to a rate per second. One offer for each record
// would limit the rate to one offer for each round trip to the log.
type pace struct {
	next   time.Time // when the next offer is due
	active bool      // offers were wanted without a break since the last call of allow
}

// allow returns how many offers are due. If none is, it returns the time until the next offer.
func (p *pace) allow(now time.Time, rate int) (offers int, wait time.Duration) {
	earliest := now
	if p.active {
		earliest = now.Add(-maxCatchUp)
	}
	if p.active = true; p.next.Before(earliest) {
		p.next = earliest
	}
	if now.Before(p.next) {
		return 0, p.next.Sub(now)
	}
	return 1 + int(min(now.Sub(p.next).Seconds()*float64(rate), maxBatch)), 0
}

// spend records offers that were made.
func (p *pace) spend(offers int64, rate int) {
	p.next = p.next.Add(time.Duration(offers) * time.Second / time.Duration(rate))
}

// rest records that no offers are wanted, so that the pause does not end in a burst.
func (p *pace) rest() { p.active = false }
