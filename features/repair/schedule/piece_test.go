package schedule

import (
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
)

func TestPiecesFollowTheirWorkAndNotTheirRoundTrips(t *testing.T) {
	for _, c := range []struct {
		name               string
		roundTrips, window time.Duration // the cost of a piece, and of each of its windows
		slowFrom           int           // the attempt from which round trips take that long
		maxAttempts        int
		maxPiece           time.Duration
	}{
		{name: "slow log", roundTrips: 6 * time.Second, maxAttempts: 15, maxPiece: SlowPiece},
		{name: "log that becomes slow", roundTrips: 12 * time.Second, slowFrom: 3, maxAttempts: 25, maxPiece: SlowPiece},
		{name: "round trips that outlast a piece", roundTrips: 30 * time.Second, maxAttempts: 20, maxPiece: 30 * time.Second},
		{name: "much work", window: 2 * time.Second, maxAttempts: 1000, maxPiece: 2 * SlowPiece},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := ledgerWith()
			request(t, l, "r", 0, year)
			p, more := l.Next(hourly, year, present)
			l.Split(hourly, p)

			for attempt := 0; more; attempt++ {
				if p, more = l.Next(hourly, year, present); attempt > c.maxAttempts {
					t.Fatalf("after %d attempts, the repair is at %v", attempt, p.Ends)
				}
				took := c.window * time.Duration(p.length()/windows.Hour+1)
				if attempt >= c.slowFrom {
					took += c.roundTrips
				}

				switch {
				case !more:
				case took > SlowPiece+p.Overhead && p.Long(hourly):
					l.Split(hourly, p)
				case took > c.maxPiece:
					t.Fatalf("the piece %v has kept other work waiting for %v", p.Ends, took)
				default:
					l.Finish(hourly, p, took, present)
				}
			}
		})
	}
}
