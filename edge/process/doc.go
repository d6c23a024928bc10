// Package process runs modules as programs that the operator has installed in the directory
// edge.programs, for boards without a container engine.
//
// A deployment chooses the program's name, arguments and variables, so the gateway does not trust
// the program. Each module runs in a sandbox of Linux namespaces, in which the gateway's files, the
// other modules' sockets and all other processes do not exist. If the gateway runs as root, the
// module runs as the user nobody. Where the system offers no namespaces, a module does not start.
//
// The first process in a sandbox is the supervisor, which is the gateway's own executable started
// again. Every program that uses a [Driver], including a test, must therefore call [Supervise]
// before it does anything else. The supervisor exits when the module or the gateway exits, and the
// kernel then kills everything that is left in the sandbox.
package process
