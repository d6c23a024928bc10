package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// The bounds of a plausible time of measurement. A clock that was never set shows a time before 2000.
const (
	earliestMeasured = 946_684_800_000 * windows.Millisecond
	MaxClockLead     = 5 * windows.Minute
)

// PlausibleTime reports whether a message that arrives at a time can have been measured at t.
func PlausibleTime(t, arrival windows.Tick) bool {
	return t >= earliestMeasured && t <= arrival+MaxClockLead
}

// Time returns the column $time: the driver's time, or else the creation time, or else the arrival.
func (e *Envelope) Time() windows.Tick {
	if e.Measured != 0 {
		return e.Measured
	}
	if t, ok := e.Created(); ok && PlausibleTime(t, e.Enqueued) {
		return t
	}
	return e.Enqueued
}

// Created returns the message's creation time. The SDKs send it as a system property, and Azure's guides
// as an application property.
func (e *Envelope) Created() (windows.Tick, bool) {
	var text string
	if e.System != nil {
		text = e.System(createdHeader)
	}
	if text == "" && e.Property != nil {
		text, _ = e.Property(createdHeader)
	}
	if text == "" {
		return 0, false
	}
	return windows.ParseTime(text)
}

// measuredField resolves $time. In a topic, a member of that name comes first, so that the column
// passes through a chain of pipelines.
func (c *compiler) measuredField(x *syntax.ColumnRef, path []string) (field, error) {
	if len(path) > 1 {
		return field{}, syntax.ErrorAt(x.Pos, "", "the built-in column $time has no fields; to read the payload field of that name, write [$time]")
	}
	if c.devices {
		return field{builtin: builtinMeasured}, nil
	}
	return field{path: []string{syntax.MeasuredText}, builtin: builtinMeasured, byWindow: !c.o.Finite}, nil
}
