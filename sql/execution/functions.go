package execution

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// FunctionEngine runs user functions: see package udf. A limit of 0 means no time limit.
type FunctionEngine interface {
	Run(c *sql.UserCall, limit time.Duration) (result windows.Value, took time.Duration, err error)
	Check(f *sql.UserFunction, limit time.Duration) error
}

// Seed returns what a pipeline mixes into the random numbers of its functions. Replays depend on the value, so it
// must never change.
func Seed(pipeline, source string) uint64 {
	sum := sha256.Sum256([]byte(pipeline + "\n" + source))
	return binary.BigEndian.Uint64(sum[:])
}

// MaxCallTime limits the CPU time of one call of a user function.
const MaxCallTime = slowdown * time.Second
