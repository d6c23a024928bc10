package script

import (
	"errors"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/udf"
	"github.com/gemello/gemello/windows"
)

// Engine implements [sql.Functions]. It is safe for concurrent use, and takes no memory before its first call.
type Engine struct{ engine *udf.Engine }

// NewEngine returns an engine. The caller must close it.
func NewEngine() Engine { return Engine{udf.NewEngine()} }

// Close frees the engine's memory.
func (e Engine) Close() { e.engine.Close() }

// Load returns an error if a decoder cannot be loaded.
func (e Engine) Load(f *sql.UserFunction) error { return e.engine.Check(f, execution.MaxCallTime) }

// Run runs a call, and also returns its CPU time. The error of any exceeded limit is a [*sql.Runaway].
func (e Engine) Run(c *sql.UserCall) (windows.Value, time.Duration, error) {
	v, took, err := e.engine.Run(c, execution.MaxCallTime)
	if errors.Is(err, udf.ErrDecoderLimit) {
		err = &sql.Runaway{Reason: err.Error()}
	}
	return v, took, err
}

// Call runs a call.
func (e Engine) Call(c *sql.UserCall) (windows.Value, error) {
	v, _, err := e.Run(c)
	return v, err
}
