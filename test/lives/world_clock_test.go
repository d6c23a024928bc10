//go:build lives

package lives

import (
	"errors"
	"time"

	"github.com/gemello/gemello/test/lives/story"
)

const (
	// shortTimer is the longest tick or timeout that a leap postpones.
	shortTimer = 2 * time.Minute

	// restTime is how long the hub gets, without input and without a leap, before the rules apply.
	restTime = 2 * time.Minute

	// giveUpAfter is how long an action waits for a hub that does not answer.
	giveUpAfter = 10 * time.Minute

	// historyLag is more than the history is ever behind the log on a running hub.
	historyLag = 10 * time.Minute
)

// pass lets time pass on a hub that keeps running.
//
// A single leap would be unfair: a real hub has hours to write its history and its snapshots before the
// log deletes anything. So the time passes in leaps that grow, with a few seconds of ordinary time after
// each. Once the hub has saved what it had, nothing is left that a long leap could take.
func (l *life) pass(d time.Duration) {
	end := time.Now().Add(d)
	if d <= 10*time.Second {
		time.Sleep(d)
		return
	}

	l.endTrouble()
	l.confirmReadings()
	l.note("%s pass", story.Duration(d.Round(time.Second)))
	began := time.Now()
	time.Sleep(time.Second)

	for size := historyLag; time.Until(end) > 0; size = max(l.Retention*2/5, time.Since(began)*3/2) {
		const afterLeap = 3 * time.Second
		l.leap(min(size, time.Until(end)-afterLeap))
		time.Sleep(afterLeap)
	}
	if d > historyLag {
		l.settledUntil = began
	}
}

// leap lets time pass at once, as if all machines were suspended.
func (l *life) leap(d time.Duration) {
	if d = d.Truncate(time.Second); d > 0 {
		l.check(postponeTimers(d))
		time.Sleep(d)
	}
}

// await ends the life with a complaint if a channel is not closed in time.
func (l *life) await(done <-chan struct{}, complaint string) {
	timeout := time.NewTimer(giveUpAfter)
	defer timeout.Stop()

	select {
	case <-done:
	case <-timeout.C:
		l.check(errors.New(complaint))
	}
}

// insist repeats an attempt until it succeeds, and ends the life with the last error if it never does.
func (l *life) insist(attempt func() error) {
	deadline := time.Now().Add(giveUpAfter)
	for pause := 250 * time.Millisecond; ; pause = min(2*pause, 4*time.Second) {
		err := attempt()
		if err == nil {
			return
		}

		l.debug("failed: " + err.Error())
		if time.Now().After(deadline) {
			l.check(err)
		}
		time.Sleep(pause)
	}
}
