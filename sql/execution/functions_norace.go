//go:build !race

package execution

// slowdown multiplies the time limits of user functions. It is larger under the race detector.
const slowdown = 1
