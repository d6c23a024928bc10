// Package campaign has the types and rules of update campaigns, which offer a firmware image to
// devices in stages and halt when too many installations fail.
//
// A [Campaign] is stored in the partition of its key. Every partition stores a [Part] with its
// counts, and a [Row] for each of its devices. [Decide] reads a campaign and its parts and returns
// the record that the runner must append next. An [Offer] is what one device is asked to install,
// and an [Answer] is what the device reports.
//
// The package has no clock and does no I/O. docs/internals/formats/campaigns.md describes the
// records and the stored state.
package campaign
