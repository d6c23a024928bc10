package est

import (
	"time"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/share"
)

// Limits on wrong passwords from one address, per minute and node.
const (
	guessesPerID      = 30
	guessesPerAddress = 600
	// maxGuessers bounds each table. A key has at most 200 bytes.
	maxGuessers = 20_000
)

var errGuessing = &ingest.Throttled{What: "wrong passwords from this address", Wait: time.Minute / guessesPerID}

// guesses counts wrong passwords. Both limits belong to an address, so nobody can lock out a device
// from elsewhere. One device with a wrong key reaches the limit of its ID first, and so does not hold
// up the other devices behind its address.
type guesses struct {
	byID, byAddress *throttle.Table
	elapsed         func() time.Duration
}

func newGuesses(elapsed func() time.Duration) guesses {
	table := func(n int) *throttle.Table {
		return throttle.NewTable(throttle.Rate{N: n, Per: time.Minute}, maxGuessers)
	}
	return guesses{table(guessesPerID), table(guessesPerAddress), elapsed}
}

// allow reports whether a password for an ID may be checked now.
func (g guesses) allow(remote, id string) bool {
	address, now := share.Address(remote).Name, g.elapsed()
	return g.byID.Allows(address+" "+enrollment.Key(id), now, 1) && g.byAddress.Allows(address, now, 1)
}

// wrong counts a wrong password. It also counts those over the limit, which parallel requests can send.
func (g guesses) wrong(remote, id string) {
	address, now := share.Address(remote).Name, g.elapsed()
	g.byID.Reserve(address+" "+enrollment.Key(id), now, 1)
	g.byAddress.Reserve(address, now, 1)
}
