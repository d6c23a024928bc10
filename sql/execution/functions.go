package execution

import (
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// FunctionEngine runs user functions: see package udf. A limit of 0 means no time limit.
type FunctionEngine interface {
	Run(c *sql.UserCall, limit time.Duration) (result windows.Value, took time.Duration, err error)
	Check(f *sql.UserFunction, limit time.Duration) error
}

// MaxCallTime limits the CPU time of one call of a user function.
const MaxCallTime = slowdown * time.Second
