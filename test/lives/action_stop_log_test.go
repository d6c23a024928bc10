//go:build lives

package lives

import (
	"time"

	"github.com/gemello/gemello/test/lives/story"
)

// stopLog kills the separate log, which is away during the next actions.
type stopLog struct {
	For time.Duration `required:"true" most:"5m"`
}

func (stopLog) pick(d *dice) []action {
	if !d.hasSeparateLog() {
		return nil
	}

	actions := append(d.sometimes(2, send{}), stopLog{For: d.between(time.Second, 45*time.Second)})
	return append(actions, d.sometimes(2, send{})...)
}

func (a stopLog) do(l *life) {
	if !l.hasSeparateLog() {
		return
	}

	l.endTrouble()
	l.note("kill -9 log, which is back after %s", story.Duration(a.For))
	l.kill(&l.log.process)
	l.troubleFor(a.For, l.startLog)
}
