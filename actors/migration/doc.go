// Package migration brings what an earlier release has stored up to date. It is the only package that knows what
// those releases did differently. Everywhere else, a query has one meaning.
//
// # Steps
//
// The migration is a list of numbered steps, and a setting says how many of them are done. [Hub.Migrate] runs the rest:
//
//   - at a node's first start, before its cores start, which includes the first start after a restore;
//   - in a cluster that rolls, as soon as no node of the earlier release is left. [Hub.CheckRoll] says whether it may roll;
//   - on a full disk, as soon as there is space. [Hub.CanWait] says whether the cores may run meanwhile.
//
// A step reads what it needs, and then commits its changes and its number in one transaction on the settings.
//
// # Invariants
//
//   - A kill repeats only the current step. If several nodes run a step, the first commit wins.
//   - No definition is rewritten. A configuration file, a folder or a deployment would put the old text back.
//   - No step touches a store or a checkpoint. Those are on many nodes and in snapshots, so each core converts its own
//     state when it meets that state: see pipelines.EarlierRelease.
//   - A released step never changes its place in the list.
//
// Why not apply each pipeline again, as an edit: an edit recomputes the open windows from the log, and retention has
// often deleted that input. The old evaluator would then have to run until those windows close.
package migration
