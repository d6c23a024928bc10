// Package feed serves the hub's events topic to Event Hubs readers.
//
// A [Feed] lets many readers follow the topic at about the cost of a single reader. Readers near
// the end of a partition share the records that have already been fetched. Readers that are
// further behind fetch their own records until they catch up.
//
// Readers receive only the records that have a sequence number (see [eventlog.Numbering]). The
// feed also finds the first and the newest event of a partition, and the event with a given
// number, without reading the long ranges of other records between events.
package feed
