//go:build race

package execution

// slowdown multiplies the time limits of user functions. The race detector checks every pointer that
// the interpreter uses, so an ordinary function would otherwise count as a runaway on a busy machine.
const slowdown = 30
