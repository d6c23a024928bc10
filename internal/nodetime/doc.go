// Package nodetime provides the clock of a node.
//
// A machine's clock can jump, for example when a time server or an operator sets it, or when a
// virtual machine resumes. A node therefore distinguishes three kinds of time:
//
//   - Use the wall clock (Clock.Now) to compare with times that come from users or other
//     machines, such as the expiry of a token or certificate, or the start time of a job.
//   - Use elapsed time (Clock.Elapsed, or Sub of two results of Now) for rates, timeouts and
//     idle clocks. Setting the machine's clock does not affect elapsed time.
//   - Use stamps (Clock.Stamp) for the arrival times of records.
//
// Never measure an interval within a process by comparing Unix times, because they come from
// the wall clock.
package nodetime
