// Package demo has the sample hub of gemello serve --demo, and the command simulate, which runs such
// devices against any hub.
//
// [Configure] adds the samples to a node's configuration, and [Run] drives that node. A [Hub] is a demo
// with several nodes, which are child processes.
package demo
