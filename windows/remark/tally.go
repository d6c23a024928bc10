package remark

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// A Tally counts events by kind. Its size depends neither on the number of events nor on the number
// of devices. The zero value is empty. Nodes send tallies to each other and store counts, so the
// fields keep their names.
type Tally struct {
	Input     int64 // all records, whether they were affected or not
	Counts    []Count
	Confirmed []string // the texts of the confirming events
}

// Count describes the events of one kind.
type Count struct {
	Kind    Kind
	Needs   string `json:",omitempty"` // the text that must be confirmed, if the events are tentative
	N       int64
	Rough   bool         `json:",omitempty"` // N is an estimate
	Span    windows.Tick `json:",omitempty"` // the longest of any event
	Example string       `json:",omitempty"` // short and printable
	Member  string       `json:",omitempty"` // of the event in Example
	Senders []Sender     `json:",omitempty"` // the most frequent ones, in no order
	Last    windows.Tick `json:",omitempty"` // when a Week got the newest event; 0 in other tallies
	Oldest  windows.Tick `json:",omitempty"` // the earliest time of an affected record; 0 if none is known

	// Cause is that of the event in Example. It is known only on the node that has counted the event.
	Cause errkind.Kind `json:"-"`
}

// Sender is a device or a record key, with a low estimate of its events.
type Sender struct {
	Name string
	N    int64
}

const (
	maxSenders = 16
	maxName    = 128 // bytes, as in the ID of a device
	// A whole fleet may be affected. To keep that cheap, only one in 1<<sampleBits events after the first
	// exactEvents counts for its sender.
	exactEvents = 1024
	sampleBits  = 5
)

// Add counts an event, and keeps no reference to the event.
func (t *Tally) Add(e *Event) { t.add(e, 0) }

// AddNewest is Add for a tally that is emptied often, and whose example should be the newest event.
// Describing an event is slow, so a flood only gets an example from its newer half.
func (t *Tally) AddNewest(e *Event) { t.add(e, 32) }

// add counts an event. It describes each of the first events of a kind, up to a number.
func (t *Tally) add(e *Event, described int64) {
	needs := ""
	if e.Confirms {
		t.confirm(e.Text)
		return
	} else if e.Tentative {
		needs = e.Text // a part of the query, not of the record
	}
	c, n := t.count(e.Kind, needs), max(e.Count, 1)
	// The example is renewed whenever the count doubles, so a first odd record does not hide the usual cause.
	if c.N < described || bits.Len64(uint64(c.N+n)) > bits.Len64(uint64(c.N)) {
		c.Example = e.example()
		c.Cause, c.Member = e.Cause, memberName(e.Member)
	}
	c.N, c.Span, c.Rough = c.N+n, max(c.Span, e.Span), c.Rough || e.Rough
	c.Oldest = earlier(c.Oldest, e.time())
	switch name := e.Sender[:min(len(e.Sender), maxName)]; {
	case name == "":
	case c.N <= exactEvents || n > 1:
		c.blame(name, n)
	case uint64(c.N)*0x9e3779b97f4a7c15>>(64-sampleBits) == 0: // a fixed stride could miss devices that take turns
		c.blame(name, 1<<sampleBits)
	}
}

// count returns the count of a kind, which it adds if necessary.
func (t *Tally) count(k Kind, needs string) *Count {
	for i := range t.Counts {
		if t.Counts[i].Kind == k && t.Counts[i].Needs == needs {
			return &t.Counts[i]
		}
	}
	t.Counts = append(t.Counts, Count{Kind: k, Needs: needs})
	return &t.Counts[len(t.Counts)-1]
}

// blame counts events for a sender with the algorithm of Misra and Gries: if there is one sender too many,
// all senders lose the count of the rarest. A sender with more than 1/maxSenders of the events always remains.
func (c *Count) blame(name string, n int64) {
	least := n
	for i := range c.Senders {
		s := &c.Senders[i]
		if s.Name == name {
			s.N += n
			return
		}
		least = min(least, s.N)
	}
	if c.Senders = append(c.Senders, Sender{strings.Clone(name), n}); len(c.Senders) <= maxSenders {
		return
	}
	for i := range c.Senders {
		c.Senders[i].N -= least
	}
	c.Senders = slices.DeleteFunc(c.Senders, func(s Sender) bool { return s.N == 0 })
}

// Merge adds a tally of other records. The two tallies share no memory that can change.
func (t *Tally) Merge(other Tally) {
	t.Input += other.Input
	t.confirm(other.Confirmed...)
	for _, c := range other.Counts {
		t.count(c.Kind, c.Needs).merge(c)
	}
}

// Overlay adds the tally of another query over the same records, so that a record which is late or
// unreadable for both queries counts once.
func (t *Tally) Overlay(other Tally) {
	t.Input = max(t.Input, other.Input)
	t.confirm(other.Confirmed...)
	for _, c := range other.Counts {
		to := t.count(c.Kind, c.Needs)
		if wordings[c.Kind].noun == record {
			if to.N >= c.N {
				continue
			}
			*to = Count{Kind: c.Kind}
		}
		to.merge(c)
	}
}

func (c *Count) merge(other Count) {
	if other.Last > c.Last || (other.Last == c.Last && other.N > c.N) {
		c.Example = other.Example
		c.Cause, c.Member = other.Cause, other.Member
		c.Last = other.Last
	}
	c.N, c.Span, c.Rough = c.N+other.N, max(c.Span, other.Span), c.Rough || other.Rough
	c.Oldest = earlier(c.Oldest, other.Oldest)
	for _, s := range other.Senders {
		c.blame(s.Name, s.N)
	}
}

// earlier returns the earlier of two times, of which 0 is not known.
func earlier(a, b windows.Tick) windows.Tick { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// mainSenders returns up to n senders, the most frequent first.
func (c *Count) mainSenders(n int) []Sender {
	sorted := slices.SortedFunc(slices.Values(c.Senders), func(a, b Sender) int { return cmp.Or(cmp.Compare(b.N, a.N), cmp.Compare(a.Name, b.Name)) })
	return sorted[:min(len(sorted), n)]
}

func (t *Tally) confirm(texts ...string) {
	for _, text := range texts {
		if !slices.Contains(t.Confirmed, text) {
			t.Confirmed = append(t.Confirmed, text)
		}
	}
}

// Settled returns a new tally with one count for each kind, without the tentative events that are not confirmed.
func (t Tally) Settled() Tally {
	settled := Tally{Input: t.Input}
	for _, c := range t.Counts {
		if c.Needs == "" || slices.Contains(t.Confirmed, c.Needs) {
			settled.count(c.Kind, "").merge(c)
		}
	}
	return settled
}
