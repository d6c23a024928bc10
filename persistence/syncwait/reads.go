package syncwait

import "time"

// freeReads is how many reads per wait are not delayed. Messages that shared a sync need fewer
// reads than this, so they do not wait a second time.
const freeReads = 3

// Reads paces a reader that follows the end of the log. If other programs write single records at
// a steady pace, each record would otherwise cost one fetch request and one wake-up. A reader
// that is behind, or that reads rarely, never waits.
type Reads struct {
	Wait time.Duration // the longest delay; 0 means none

	end   time.Time // of the current period of length Wait
	count int       // reads in the current period that reached the end of the log
}

// Done notes a read. atEnd says whether the read reached the end of the log.
func (r *Reads) Done(atEnd bool, now time.Time) {
	if !atEnd || !now.Before(r.end) {
		r.end, r.count = now.Add(r.Wait), 0
	}
	if atEnd {
		r.count++
	}
}

// Delay returns how long the next read waits.
func (r *Reads) Delay(now time.Time) time.Duration {
	if r.count < freeReads {
		return 0
	}
	return max(0, r.end.Sub(now))
}
