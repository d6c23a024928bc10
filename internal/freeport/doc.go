// Package freeport finds free ports for nodes that are started as child processes.
package freeport
