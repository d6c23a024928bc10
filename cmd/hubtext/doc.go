// Package hubtext decodes the few facts that the admin API sends only as a part of a message.
//
// A command must work with hubs of other releases, so those words belong to the API. This package has its own
// copy of them, and its test fails if the hub rewords one. Add no decoder for a new fact: give that fact a JSON field.
package hubtext
