//go:build lives

package lives

import (
	"errors"
	"time"

	"github.com/gemello/gemello/test/lives/model"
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

	// longestLeap is less than the week after which a log forgets an idle producer. The history would take that
	// for an outage, and its files would not age.
	longestLeap = 5 * day

	// historyPoll is how often the history looks for work.
	historyPoll = 5 * time.Second

	// A running hub needs at most repairTime to repair a closed window, and closeTime after a window has closed.
	repairTime = 15 * time.Second
	closeTime  = time.Minute

	// housekeeping is how often a log applies its retention.
	housekeeping = 10 * time.Second
)

// elapse advances the virtual clock, and lets every timer fire on the way. It takes only the time that the
// hub needs to compute.
func elapse(d time.Duration) { time.Sleep(d) }

// pass lets time pass on a hub that keeps running.
//
// A single leap would be unfair: a real hub has hours to write its history and its snapshots before the
// log deletes anything. So the time passes in several leaps, with a few seconds of ordinary time after
// each. The first leaps are short enough for the hub to save what it has.
func (l *life) pass(d time.Duration) {
	end := time.Now().Add(d)
	if d <= 10*time.Second {
		elapse(d)
		return
	}

	l.endTrouble()
	l.confirmReadings()
	l.note("%s pass", story.Duration(d.Round(time.Second)))
	began := time.Now()
	elapse(time.Second)

	// Repairs are due at once, or when the windows that a reading affects have closed. They must not lose their input meanwhile.
	const affects = max(longestWindow, model.Lookback+day)
	allClosed := began.Add(affects + time.Hour)
	mayRepair := d > day && l.model.HasChangedSince(began.Add(-longestWindow-affects))

	for size := historyLag; time.Until(end) > 0; size = min(max(l.Retention*2/5, time.Since(began)), longestLeap) {
		isFirst := size == historyLag
		closesAll := mayRepair && time.Now().Before(allClosed) && size >= time.Until(allClosed)
		if closesAll {
			size = time.Until(allClosed) + time.Second
		}

		l.leap(min(size, time.Until(end)))
		switch {
		case closesAll:
			elapse(closeTime)
		case isFirst && mayRepair:
			elapse(repairTime)
		default:
			elapse(historyPoll)
		}
	}

	if d > l.Retention/2 {
		elapse(housekeeping - historyPoll)
	}
	if d > historyLag {
		l.settledUntil = began
	}
}

// leap lets time pass at once, as if all machines were suspended.
func (l *life) leap(d time.Duration) {
	if d = d.Truncate(time.Second); d > 0 {
		l.check(postponeTimers(d))
		elapse(d)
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
		elapse(pause)
	}
}
