// Package story reads, writes and shrinks the stories of the simulator in test/lives.
//
// A story is a text with one step on each line. A step is a verb and its arguments:
//
//	hub owner=careless nodes=1
//	# Comments and blank lines are ignored.
//	send device=m1 count=3
//	wait for=2d6h
//
// The package does not know what a verb means. [StepOf] and [Step.Into] convert between a step and
// the struct that has its arguments.
package story
