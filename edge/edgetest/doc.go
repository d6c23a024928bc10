// Package edgetest runs a hub, an edge gateway and the link between them in the process of a test.
package edgetest
