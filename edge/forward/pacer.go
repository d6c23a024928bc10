package forward

import "time"

const (
	// transferTime is how long the bytes of a batch should take, beside the link's round trip. An
	// urgent message waits that long for the batch before it.
	transferTime = 800 * time.Millisecond

	// Budgets are in bytes on the link. The first batch takes a second at 64 kbit/s.
	firstBudget = 8 << 10
	minBudget   = 512
	// maxBatch bounds the memory of a batch, in bytes before compression.
	maxBatch = 512 << 10
)

// pacer adapts the size of batches to the speed of the link.
type pacer struct {
	budget float64 // bytes that the link carries in transferTime
	ratio  float64 // by which the last batch was compressed
	// roundTrip is the shortest time that a tiny batch has taken, or 0. Without it, a link with a
	// long delay would look slow and get only tiny batches.
	roundTrip time.Duration
}

func newPacer() pacer { return pacer{budget: firstBudget, ratio: 4} }

// restart forgets the link's speed, unless the link was slow.
func (p *pacer) restart() { p.budget, p.roundTrip = min(p.budget, firstBudget), 0 }

// limit returns the size of the next batch before compression.
func (p *pacer) limit() int { return int(min(p.budget*p.ratio, maxBatch)) }

// fits notes how well a batch was compressed, and reports whether the batch is near the budget.
func (p *pacer) fits(size, payload int) bool {
	if payload >= minBudget { // smaller batches say little about larger ones
		p.ratio = max(1, float64(size)/float64(payload))
	}
	return float64(payload) <= 1.5*p.budget
}

// observe notes how long the hub took to answer a batch. Only a full batch can raise the budget.
func (p *pacer) observe(payload int, full bool, took time.Duration) {
	tiny := payload <= 2*minBudget
	if tiny && (p.roundTrip == 0 || took < p.roundTrip) {
		p.roundTrip = took
	}
	transfer := max(took-p.roundTrip, time.Millisecond)
	fitting := float64(payload) * float64(transferTime) / float64(transfer)
	switch {
	case transfer > transferTime && (full || !tiny):
		p.budget = max(minBudget, min(p.budget, fitting))
	case full:
		p.budget = min(max(p.budget, fitting), 2*p.budget, maxBatch)
	}
}
