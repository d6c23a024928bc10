// Package stagetest provides the storage that the tests of stages need: a [Store] in memory, which
// serves as saved state and as scratch space, and a [Batch] that changes it.
package stagetest
