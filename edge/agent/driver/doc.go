// Package driver declares what the agent of a gateway needs from each type of module.
//
// A driver knows how to run a module. The agent decides when: it applies the startup order, the
// restart policy and the back-off, so a driver never restarts a module by itself.
package driver
