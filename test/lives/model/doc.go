// Package model knows what a hub of the simulator in test/lives should answer.
//
// A [Hub] has the owner's present definitions, every [Reading] that the devices and the owner have
// delivered, and a list of the [Event]s that have changed the past. [Hub.Rows] computes a table from the
// readings by brute force, as if each reading had been punctual and the present definitions had always
// held. [Past] says whether the rules apply to a row, and what has happened to that row.
//
// The package imports nothing of the product, because a mistake in shared code would pass every
// check. It has no clock: each change comes with its time.
package model
