package devices

import "math/rand/v2"

// delayOneIn says how often a reading is delayed. At one reading per second, such a reading stays within the
// tolerance of the demo's pipelines.
const delayOneIn = 25

// delayer imitates an unreliable network: it occasionally holds a reading back, so that the
// reading arrives after the next one. It holds at most one reading, and never loses one.
type delayer struct {
	rng  *rand.Rand
	held []byte
}

// newDelayer returns a delayer that makes the same choices for the same device on every run.
func newDelayer(number int) *delayer {
	return &delayer{rng: rand.New(rand.NewPCG(uint64(number), 0xbf58476d1ce4e5b9))}
}

// pass takes a new reading and returns the readings to send now, in order.
func (d *delayer) pass(reading []byte) [][]byte {
	if d.held != nil {
		held := d.held
		d.held = nil
		return [][]byte{reading, held}
	}

	if d.rng.IntN(delayOneIn) == 0 {
		d.held = reading
		return nil
	}
	return [][]byte{reading}
}
