// Package graph says how the result tables of a hub depend on each other.
//
// A [Graph] has an [Output] for each topic that a stored pipeline writes. An output knows the ends of its windows, and
// which of them depend on some rows of a source. [Graph.Spread] passes doubts down the chains. [Settings] keeps the
// graph and the pipelines' stamps up to date on a node.
package graph
