// Package cmdtest runs gemello's command line for tests.
//
// A [Shell] runs commands in the test's process, with a separate environment. The commands can talk
// to a [FakeAdmin], which records their calls, or to a [Node] in the same process. A [KilledHub] and a
// [Program] are child processes that a test can kill. They run an ordinary build even under the race
// detector, because a cluster of instrumented nodes is too slow on two cores to hold its partitions.
//
// This package imports every command, so only external test packages can use it. Everything except
// [EmptyShell] is safe in parallel tests.
package cmdtest
