package trial

import (
	"errors"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
)

// sideCalls runs user functions outside the cores, where a trial finds out the event time of a
// record or explains a row. After one runaway it makes no more calls; a core will meet the same
// function and end the trial.
type sideCalls struct {
	engine  execution.FunctionEngine
	runaway error
}

// Calls returns what runs functions for a caller that looks at the records before a trial.
func Calls(engine execution.FunctionEngine) sql.Functions { return &sideCalls{engine: engine} }

// Call implements sql.Functions.
func (s *sideCalls) Call(c *sql.UserCall) (windows.Value, error) {
	if s.engine == nil {
		return windows.Value{}, errors.New("cannot run the query's JavaScript functions, because the dry run has no JavaScript engine")
	}
	if s.runaway != nil {
		return windows.Value{}, s.runaway
	}
	v, _, err := s.engine.Run(c, execution.MaxCallTime)
	if _, ok := errors.AsType[*sql.Runaway](err); ok {
		s.runaway = err
	}
	return v, err
}
