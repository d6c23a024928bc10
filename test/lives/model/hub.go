package model

import (
	"maps"
	"slices"
	"time"
)

// Day is the unit of most settings.
const Day = 24 * time.Hour

// Hub is everything that a backup of an ideal hub would have.
type Hub struct {
	Retention time.Duration // of the log
	Keep      time.Duration // of the history

	Devices   map[string]Device
	Deleted   map[string][]Device // the earlier devices with each ID, oldest first
	Type      *Type               // nil while the type is deleted; replaced, and never changed
	Pipelines map[string]Pipeline
	Tables    map[string]Table // by pipeline; a table outlives its pipeline
	Rule      *Rule            // nil if there is none; replaced, and never changed
	Actor     time.Time        // when the actor was created; zero if there is none
	Sink      string           // the table that the webhook gets; empty if there is no sink
	Upserts   Destinations
	Archives  Destinations

	Readings []Reading
	Events   []Event

	unlistedCorrections bool
}

// New returns the model of an empty hub.
func New(retention, keep time.Duration) *Hub {
	return &Hub{
		Retention: retention, Keep: keep,
		Devices: map[string]Device{}, Deleted: map[string][]Device{}, Pipelines: map[string]Pipeline{}, Tables: map[string]Table{},
	}
}

// Clone returns a copy that later changes of h leave alone.
func (h *Hub) Clone() *Hub {
	c := *h
	c.Devices = maps.Clone(h.Devices)
	c.Deleted = maps.Clone(h.Deleted)
	c.Pipelines = maps.Clone(h.Pipelines)
	c.Tables = maps.Clone(h.Tables)
	c.Readings = slices.Clone(h.Readings)
	c.Events = slices.Clone(h.Events)
	return &c
}

// Rule is the alarm rule about temperatures.
type Rule struct {
	Created time.Time
	Limit   int           // the temperature above which the alarm is raised
	Hold    time.Duration // for how long the temperature must be too high
}

// Span is the time after From, up to and including To, as in a window.
type Span struct{ From, To time.Time }

// Instant returns the span that has only one time.
func Instant(t time.Time) Span { return Span{t.Add(-1), t} }

// Has reports whether a time is in the span.
func (s Span) Has(t time.Time) bool { return t.After(s.From) && !t.After(s.To) }

// Overlaps reports whether two spans have a time in common.
func (s Span) Overlaps(o Span) bool {
	if s.IsEmpty() || o.IsEmpty() {
		return false
	}
	return s.From.Before(o.To) && o.From.Before(s.To)
}

// IsEmpty reports whether the span has no time.
func (s Span) IsEmpty() bool { return !s.From.Before(s.To) }

// WindowOf returns the tumbling window of a size that has a time.
func WindowOf(t time.Time, size time.Duration) Span {
	from := t.Add(-1).Truncate(size).UTC()
	return Span{from, from.Add(size)}
}
