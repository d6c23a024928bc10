//go:build lives

package lives

import (
	"errors"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// The tempers of an owner.
const (
	faultless = "faultless" // follows the manual, so that nothing should ever be wrong
	obedient  = "obedient"  // makes mistakes, and runs what the hub's warnings advise
	careless  = "careless"  // does things in any order, and ignores advice
)

// settingVerb begins the first line of a story.
const settingVerb = "hub"

// setting is the first line of a story.
type setting struct {
	Owner      string        `required:"true" oneof:"faultless obedient careless"`
	Nodes      int           `required:"true" oneof:"1 3"`
	Partitions int           `required:"true" oneof:"1 2 3 4 5 6 7 8"`
	Log        string        `required:"true" oneof:"embedded separate"`
	Retention  time.Duration `required:"true"` // of the log
	Keep       time.Duration `required:"true"` // of the history
	Broker     bool          // mqtt.broker, which only bridges need
	Apart      bool          // the history of a single node is outside its data directory
}

func (s setting) validate() error {
	switch {
	case s.Nodes > 1 && !s.hasSeparateLog():
		return errors.New("three nodes cannot share an embedded log; write log=separate")
	case s.Retention < day || s.Keep < max(s.Retention, 14*day):
		return errors.New("the log or the history is too short; make retention at least 1d, and keep at least 14d and at least retention")
	}
	return nil
}

func (s setting) hasSeparateLog() bool { return s.Log == "separate" }
func (s setting) isFaultless() bool    { return s.Owner == faultless }

func pickSetting(d *dice, nodes int) setting {
	s := setting{
		Owner: oneOf(d, faultless, obedient, careless), Nodes: nodes, Partitions: oneOf(d, 1, 1, 2, 2, 3), Log: "embedded",
		Retention: oneOf(d, 2*day, 7*day, 7*day), Keep: oneOf(d, 14*day, 30*day, 30*day, 400*day),
	}
	if nodes > 1 {
		s.Partitions = oneOf(d, 2, 3)
	}
	if nodes > 1 || d.chance(5) {
		s.Log = "separate"
	}
	s.Broker = d.chance(3)
	s.Apart = nodes == 1 && d.chance(2)

	// The hub warns about a log that is shorter than a window with its HOLD.
	if s.isFaultless() {
		s.Retention = max(s.Retention, (model.Lookback + 2*day).Round(day))
	}
	return s
}
