// Package lifecycle decides when the modules of a gateway start and stop: by the deployment, the
// startup order, the restart policies and the back-off.
//
// [Machine] is pure. It takes events and the time, and returns the effects for its caller to carry
// out, so tests cover hours of crashes without a process or a clock.
package lifecycle
