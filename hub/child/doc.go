// Package child runs gemello nodes, logs and other servers as child processes. The demo, the
// benchmarks and `gemello verify` use it to start a process, wait until the process is ready,
// and then stop, freeze or kill it. [Process.Connect] returns the addresses, the admin client and
// the TLS configuration of a node.
//
// A process is always signalled by its own id, never by its name.
package child
