// Package demo has the sample hub of gemello serve --demo, and the command simulate, which runs such
// devices against any hub.
//
// [Configure] adapts a node's configuration, and [Run] gives that node the resources of examples/demo and
// drives it. A [Hub] is a demo with several nodes, which are child processes.
package demo
