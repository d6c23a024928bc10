package tracker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// Filter selects alarms. The zero value selects all active alarms.
type Filter struct {
	// All includes the alarms that were cleared recently.
	All      bool           `json:"all,omitempty"`
	Rule     string         `json:"rule,omitempty"`
	Severity alarm.Severity `json:"severity,omitempty"`
	// Devices, if not empty, are the device IDs that an alarm may have.
	Devices []string `json:"devices,omitempty"`
	// Key is a part of the key, and ExactKey is the whole key. With ExactKey, alarms have their notifications.
	Key          string `json:"key,omitempty"`
	ExactKey     string `json:"exactKey,omitempty"`
	Acknowledged *bool  `json:"acknowledged,omitempty"`
	// After continues a list behind the Next of its previous page.
	After *Cursor `json:"after,omitempty"`
	// Limit is the size of the page. 0 means no limit.
	Limit int `json:"limit,omitempty"`
	// Members limits the list to a group of devices.
	Members Members `json:"-"`
}

// Cursor is the place of an alarm in the list: active before cleared, then the most urgent first, then those
// about missing data last, and then the newest first.
type Cursor struct {
	Cleared bool         `json:"c,omitempty"`
	Rank    int          `json:"s"`
	NoData  bool         `json:"n,omitempty"`
	Since   windows.Tick `json:"t"`
	Rule    string       `json:"r"`
	Key     string       `json:"k"`
}

func (a *Cursor) compare(b *Cursor) int {
	if a.Cleared != b.Cleared {
		if a.Cleared {
			return 1
		}
		return -1
	}
	if c := cmp.Or(cmp.Compare(a.Rank, b.Rank), countIf(a.NoData)-countIf(b.NoData), cmp.Compare(b.Since, a.Since)); c != 0 {
		return c
	}
	return cmp.Or(strings.Compare(a.Rule, b.Rule), strings.Compare(a.Key, b.Key))
}

// Page is a part of the list of alarms.
type Page struct {
	Alarms []alarm.Alarm `json:"alarms"`
	// Total counts the alarms that the filter selects, on all pages.
	Total int `json:"total"`
	// Next is nil on the last page.
	Next *Cursor `json:"next,omitempty"`
}

// List returns a page of the alarms that a filter selects. It needs memory only for the page.
func (t *Tracker) List(f Filter, now windows.Tick) Page {
	page := Page{Alarms: []alarm.Alarm{}}
	var first []Cursor // includes the places of the page
	var last *Cursor   // nil until more alarms than the limit were found
	cut := func() {
		slices.SortFunc(first, func(a, b Cursor) int { return a.compare(&b) })
		if f.Limit > 0 && len(first) > f.Limit {
			first = first[:f.Limit]
			last = new(first[f.Limit-1])
		}
	}
	f.Devices = slices.Compact(slices.Sorted(slices.Values(f.Devices)))
	for _, r := range t.sorted {
		rank := r.Severity.Rank()
		f.each(r, func(e *entry) {
			page.Total++
			c := Cursor{Cleared: !e.active, Rank: rank, NoData: e.noData, Since: e.since, Rule: r.Name, Key: e.key}
			if f.After != nil && c.compare(f.After) <= 0 || last != nil && c.compare(last) > 0 {
				return
			}
			if first = append(first, c); f.Limit > 0 && len(first) > 2*f.Limit {
				cut()
			}
		})
	}
	cut()
	for _, c := range first {
		e := t.rules[c.Rule].entries[c.Key]
		a := e.describe(now)
		if f.ExactKey != "" {
			a.Notifications = e.notifications()
		}
		page.Alarms = append(page.Alarms, a)
	}
	page.Next = last
	return page
}

// each calls visit for the entries of a rule that the filter selects, in any order. f.Devices must be sorted.
func (f *Filter) each(r *Rule, visit func(*entry)) {
	if f.Rule != "" && f.Rule != r.Name || f.Severity != "" && f.Severity != r.Severity || !f.All && r.active == 0 || !f.Members.covers(r) {
		return
	}
	try := func(e *entry) {
		if e != nil && f.selects(e) {
			visit(e)
		}
	}
	switch {
	case f.ExactKey != "":
		try(r.entries[f.ExactKey])
	case len(f.Devices) > 0 && r.perDevice:
		for _, id := range f.Devices {
			try(r.entries[id])
		}
	default:
		for _, e := range r.entries {
			try(e)
		}
	}
}

func (f *Filter) selects(e *entry) bool {
	if _, found := slices.BinarySearch(f.Devices, e.deviceID); !found && len(f.Devices) > 0 {
		return false
	}
	return (e.active || f.All && e.cleared()) && strings.Contains(e.key, f.Key) &&
		(f.Acknowledged == nil || *f.Acknowledged == (e.ack != nil)) && f.Members.has(e)
}

func (e *entry) describe(now windows.Tick) alarm.Alarm {
	a := alarm.Alarm{
		Rule: e.rule.Name, Key: e.key, DeviceID: e.deviceID, Severity: e.rule.Severity, State: alarm.Raised,
		Since: e.since.Time(), Flapping: e.flapping(now), Values: e.values, Reason: e.reason(),
	}
	a.Present, a.PresentAt = e.presentValues()
	if e.ack != nil {
		a.State, a.Acknowledged, a.AcknowledgedAt, a.AcknowledgedBy, a.Note = alarm.Acknowledged, true, e.ack.At.Time(), e.ack.By, e.ack.Note
	}
	if !e.active {
		a.State, a.ClearedAt = alarm.Cleared, e.newest.Time()
	}
	if e.closing != nil {
		a.ClearedBy, a.ClearNote = e.closing.By, e.closing.Note
	}
	if end := e.muteEnd(); now < end {
		a.Muted, a.MutedUntil = true, end.Time()
	}
	return a
}

// RuleStatus counts the alarms of a rule.
type RuleStatus struct {
	Name     string
	Severity alarm.Severity
	// Applied identifies the version of the rule that is in force.
	Applied time.Time
	// Unacknowledged and Muted count active alarms. Flapping also counts alarms that are cleared at the moment.
	Active, Unacknowledged, Muted, Flapping int
	// Pending counts the keys whose raising condition has not held long enough yet.
	Pending int
	// Alarms counts the alarms that are active or were cleared recently.
	Alarms int
	// MutedUntil is zero unless the whole rule is muted.
	MutedUntil time.Time
	Ignored    Ignored
	// Coverage is nil unless the rule's raising condition reads messages.
	Coverage *alarm.Coverage
}

// Status returns the status of each rule, in the order of their names. It looks at every key that has state.
func (t *Tracker) Status(now windows.Tick) []RuleStatus { return t.StatusOf(nil, now) }

// StatusOf is like Status, but counts only the alarms of a group of devices.
func (t *Tracker) StatusOf(m Members, now windows.Tick) []RuleStatus {
	all, coverage := make([]RuleStatus, 0, len(t.sorted)), t.Coverage(m, now)
	for _, r := range t.sorted {
		if !m.covers(r) {
			continue
		}
		s := RuleStatus{Name: r.Name, Severity: r.Severity, Applied: r.Applied, Coverage: coverage[r.Name]}
		if m == nil {
			s.Ignored = r.ignored
		}
		if now < r.mutedUntil {
			s.MutedUntil = r.mutedUntil.Time()
		}
		for _, e := range r.entries {
			s.Pending += countIf(m.hasTimer(e))
			if !m.has(e) {
				continue
			}
			s.Active += countIf(e.active)
			s.Alarms += countIf(e.active || e.cleared())
			s.Unacknowledged += countIf(e.active && e.ack == nil)
			s.Muted += countIf(e.active && now < e.muteEnd())
			s.Flapping += countIf(e.flapping(now))
		}
		all = append(all, s)
	}
	return all
}

// Active returns the number of the rule's active alarms.
func (r *Rule) Active() int { return r.active }

// Ignored returns what the rule could not use.
func (r *Rule) Ignored() Ignored { return r.ignored }

func countIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
