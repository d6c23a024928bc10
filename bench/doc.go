// Package bench contains the workloads behind `gemello bench NAME`. Each workload prints Go
// benchmark lines, so benchstat can compare two commits.
//
// A workload measures the shipped code from outside, as a user would see it: pipelines run on a
// real log, and devices connect through sockets. A ratio against a peer or a floor is only
// meaningful within one run on one machine. docs/performance.md has the current figures, and
// bench/results has the raw output behind them. The command in bench/report writes both.
//
// Further workloads have their own packages below this one, and bench/verify has the fault tests of
// `gemello verify`. Outside this folder, only commands and tests import these packages.
package bench
