//go:build lives

package lives

import "time"

// rest gives the hub two minutes without input, and then checks the rules. Every life ends with a rest.
type rest struct{}

func (rest) pick(*dice) []action { return []action{rest{}} }

func (rest) do(l *life) {
	doubts := l.restAndCheck()
	if l.Owner == careless || len(doubts) == 0 {
		return
	}

	l.followAdvice(doubts)
	l.checkCurable(doubts, l.restAndCheck())
}

// restAndCheck returns the rows about which the hub warns.
func (l *life) restAndCheck() []doubt {
	l.endTrouble()
	l.note("the input rests")
	restedFrom := time.Now()
	time.Sleep(restTime)
	l.verdict.Counts.Rests++

	doubts := l.checkReadings()
	for _, name := range l.pipelineNames() {
		doubts = append(doubts, l.checkTable(name, restedFrom)...)
	}
	l.checkActor()
	l.checkAlarms(restedFrom)
	return doubts
}
