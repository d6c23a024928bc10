package devices

import "math/rand/v2"

// How often a reading is delayed, and by how many later readings it is overtaken. At one reading
// per second, a short delay stays within the tolerance of the demo's pipelines, and a long delay
// makes the reading late.
const (
	shortDelayOneIn, shortDelay = 25, 1
	longDelayOneIn, longDelay   = 500, 8
)

// delayer imitates an unreliable network: it occasionally holds a reading back, so that the
// reading arrives after newer ones. It holds at most one reading, and never loses one.
type delayer struct {
	rng     *rand.Rand
	held    []byte
	waitFor int // readings that are yet to overtake held
}

// newDelayer returns a delayer that makes the same choices for the same device on every run.
func newDelayer(number int) *delayer {
	return &delayer{rng: rand.New(rand.NewPCG(uint64(number), 0xbf58476d1ce4e5b9))}
}

// pass takes a new reading and returns the readings to send now, in order.
func (d *delayer) pass(reading []byte) [][]byte {
	if d.held != nil {
		if d.waitFor--; d.waitFor > 0 {
			return [][]byte{reading}
		}
		held := d.held
		d.held = nil
		return [][]byte{reading, held}
	}
	switch {
	case d.rng.IntN(longDelayOneIn) == 0:
		d.held, d.waitFor = reading, longDelay
	case d.rng.IntN(shortDelayOneIn) == 0:
		d.held, d.waitFor = reading, shortDelay
	default:
		return [][]byte{reading}
	}
	return nil
}
