package sinks

import (
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows/rowid"
)

// IsRepaired reports whether a repair has written a record. Such a row corrects or withdraws a window of
// the past, so the sinks that notify people or control devices skip it.
func IsRepaired(r *Record) bool { return rowid.IsRepaired(eventlog.HeaderValue(r, rowid.Header)) }
