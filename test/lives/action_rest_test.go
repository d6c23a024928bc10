//go:build lives

package lives

import (
	"time"
)

// rest gives the hub two minutes without input, and then checks the rules. Every life ends with a rest.
type rest struct{}

func (rest) pick(*dice) []action { return []action{rest{}} }

func (rest) do(l *life) {
	doubts := l.restAndCheck()
	if l.Owner == careless {
		return
	}

	// A remedy can bring another warning to light, whose advice the owner follows too.
	followed := map[action]int{}
	for l.followAdvice(doubts, followed) {
		doubts = l.restAndCheck()
	}
	l.checkCurable(doubts)
	if !l.isFaultless() {
		l.acceptTheRest(doubts)
	}
}

// restAndCheck returns the rows about which the hub warns.
func (l *life) restAndCheck() []doubt {
	l.endTrouble()
	l.note("the input rests")
	restedFrom := time.Now()
	elapse(restTime)
	l.verdict.Counts.Rests++

	doubts := l.checkReadings()
	for _, name := range l.pipelineNames() {
		doubts = append(doubts, l.checkTable(name, restedFrom)...)
	}
	l.checkEvents()
	l.checkActor()
	l.checkAlarms(restedFrom)
	return doubts
}
