// Package events lets many readers follow a topic at about the cost of a single reader. Readers
// near the end of a partition share the records that have already been fetched. Readers that
// are further behind fetch their own records until they catch up.
package events
