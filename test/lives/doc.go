// Package lives is the simulator: it runs whole hubs in virtual time, with random devices, owners and
// machines, and checks their answers against a model. Run it with make lives.
//
// All of the simulator is test code behind the build tag lives. To read it, follow one life:
//
//   - lives_test.go turns seeds into stories, runs each story in a process, and shrinks a story that fails.
//   - life_test.go plays a story. Each step is one of the files action_*_test.go.
//   - The files world_*_test.go are what the actions act on: machines, commands, devices and the clock.
//   - The files rule_*_test.go check the hub whenever the input rests, with the help of package model.
//   - known_test.go lists the faults that the product is known to have.
//
// docs/internals/simulator.md says how to add an action, and what the simulator cannot see.
package lives
