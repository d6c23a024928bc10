package device

import (
	"math"
	"slices"
	"sort"
	"strings"
	"time"
)

// PastTags tells the tags of one device at any time. Times are Unix milliseconds.
type PastTags struct {
	// From and Until are the times at which the hub can have recorded the device's readings. Until is excluded.
	From, Until int64
	// Created is when the device was created, or 0 if its tags have never changed. From ExactFrom on, the periods
	// have every change. Before that, the first known tags stand in.
	Created, ExactFrom int64

	last       node // the tags at the end of the life
	lostBefore int64
	changes    []tagChange
}

// TagPeriod has some tags from a time until the next period.
type TagPeriod struct {
	From int64 // 0 in the first period, which has no beginning
	Tags Section
	// Unknown says that the limit of the history has pushed out one of the tags.
	Unknown bool
	// Backdated names the tags whose values come from a correction.
	Backdated []string
}

// PastTags returns the tags of the device that had the twin's ID when the hub recorded a reading. The corrections
// of later devices with that ID count too, because a deleted device has no twin that could be corrected.
func (t *Twin) PastTags(recorded int64) PastTags {
	h := t.tagHistory()
	lives := append(h.earlier, h.own)
	at := slices.IndexFunc(lives, func(l tagLife) bool { return l.replaced == 0 || recorded < l.replaced })
	at = max(at, 0) // only in a damaged history

	life := lives[at]
	p := PastTags{
		From: math.MinInt64, Until: math.MaxInt64, Created: life.created, ExactFrom: life.exactFrom,
		last: t.Tags.root, lostBefore: life.lostBefore, changes: life.changes,
	}
	if at > 0 {
		p.From = lives[at-1].replaced
	}
	if life.replaced != 0 {
		p.Until = life.replaced
	}

	switch isOwn := at == len(h.earlier); {
	case isOwn && life.created == 0:
		p.ExactFrom = t.Tags.root.millis()
	case !isOwn && life.tags == "":
		p.last, p.lostBefore = node{object: true}, math.MaxInt64
	case !isOwn:
		p.last = parseTag(life.tags)
	}

	for _, later := range lives[at+1:] {
		p.addCorrections(later.changes, 0)
	}
	return p
}

// HeldSince is like [Twin.ChangedAt], but a backdated tag counts from its date.
func (t *Twin) HeldSince(path []string) time.Time {
	since := t.ChangedAt(path)
	if len(path) < 2 || path[0] != "tags" || t.history == "" {
		return since
	}

	periods := t.PastTags(math.MaxInt64).Periods(path[1:2])
	present := periods[len(periods)-1].Tags.root.json()

	for _, p := range slices.Backward(periods) {
		if p.Unknown || p.Tags.root.json() != present {
			break
		}
		if len(p.Backdated) > 0 {
			since = time.UnixMilli(p.From).UTC()
		}
	}
	return since
}

// addCorrections appends those backdated changes that were written after a time.
func (p *PastTags) addCorrections(changes []tagChange, after int64) {
	life := tagLife{lostBefore: p.lostBefore, changes: slices.Clip(p.changes)}
	for _, c := range changes {
		if c.backdated && c.written > after {
			life.add(&Section{root: p.last}, c)
		}
	}
	p.changes = life.changes
}

// FrozenAt returns the past in which the tags of one moment have always held, apart from the corrections since.
func (p PastTags) FrozenAt(moment int64) PastTags {
	all := p.changes
	known := p
	known.changes = slices.DeleteFunc(slices.Clone(all), func(c tagChange) bool { return c.written > moment })

	p.changes, p.ExactFrom = nil, 0
	if p.lostBefore <= moment {
		p.lostBefore = 0
	}

	for _, name := range changedNames(all) {
		stretches := known.paint(name)
		s := stretches[stretchAt(stretches, moment)]

		always := tagChange{name: name, value: s.value.json()}
		if s.unknown {
			always.since = math.MaxInt64
		}
		p.changes = append(p.changes, always)
	}

	p.addCorrections(all, moment)
	return p
}

// Names returns the tags that have ever had a value, in order.
func (p PastTags) Names() []string {
	return slices.Compact(slices.Sorted(slices.Values(append(namesOf(&p.last), changedNames(p.changes)...))))
}

func changedNames(changes []tagChange) (names []string) {
	for i := range changes {
		names = append(names, changes[i].name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Periods returns the periods of some tags, whose names may have any case. Nil stands for all tags. There is
// at least one period.
func (p PastTags) Periods(wanted []string) []TagPeriod {
	names := p.Names()
	for _, name := range wanted {
		if !hasName(names, name) { // it may be unknown
			names = append(names, name)
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return wanted != nil && !hasName(wanted, name) })
	slices.Sort(names)

	stretches, starts := make([][]stretch, len(names)), []int64{0}
	for i, name := range names {
		stretches[i] = p.stretchesOf(name)
		for _, s := range stretches[i] {
			starts = append(starts, s.from)
		}
	}
	slices.Sort(starts)

	var periods []TagPeriod
	for _, from := range slices.Compact(starts) {
		period := TagPeriod{From: from, Tags: Section{root: node{object: true}}}
		for i, name := range names {
			period.add(name, stretches[i][stretchAt(stretches[i], from)])
		}
		periods = append(periods, period)
	}
	return periods
}

func hasName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

func (p *TagPeriod) add(name string, s stretch) {
	p.Unknown = p.Unknown || s.unknown
	if s.backdated && !s.unknown {
		p.Backdated = append(p.Backdated, name)
	}

	if !s.unknown && !s.value.null() {
		s.value.key = name
		p.Tags.root.children = append(p.Tags.root.children, s.value)
	}
}

// PeriodAt returns the index of the period that has a time.
func PeriodAt(periods []TagPeriod, ms int64) int {
	return max(sort.Search(len(periods), func(i int) bool { return periods[i].From > ms })-1, 0)
}

// Backdates reports whether the values of some tags, of which there must be one, all come from corrections.
func (p *TagPeriod) Backdates(names []string) bool {
	isMissing := func(name string) bool { return !hasName(p.Backdated, name) }
	return len(names) > 0 && !slices.ContainsFunc(names, isMissing)
}

// Correct gives a twin the backdated tags of the period.
func (p *TagPeriod) Correct(t *Twin) {
	tags := slices.DeleteFunc(slices.Clone(t.Tags.root.children), func(n node) bool { return slices.Contains(p.Backdated, n.key) })
	for _, n := range p.Tags.root.children {
		if slices.Contains(p.Backdated, n.key) {
			tags = append(tags, n)
		}
	}

	slices.SortFunc(tags, func(a, b node) int { return strings.Compare(a.key, b.key) })
	t.Tags.root.children = tags
}

// stretch is the value of one tag from a time until the next stretch.
type stretch struct {
	from               int64
	value              node
	unknown, backdated bool
}

func stretchAt(all []stretch, ms int64) int {
	return max(sort.Search(len(all), func(i int) bool { return all[i].from > ms })-1, 0)
}

func (p PastTags) stretchesOf(name string) []stretch {
	if slices.ContainsFunc(p.changes, func(c tagChange) bool { return c.name == name }) {
		return p.paint(name)
	}
	if i, found := p.last.find(name); found {
		return []stretch{{value: p.last.children[i]}}
	}

	missing := stretch{from: p.lostBefore, value: node{raw: nullText}}
	if p.lostBefore == 0 {
		return []stretch{missing}
	}
	return []stretch{{unknown: true}, missing}
}

// paint makes the stretches of a tag from its changes, in the order in which those were written.
func (p PastTags) paint(name string) []stretch {
	all := []stretch{{unknown: true, value: node{raw: nullText}}}

	for i := range p.changes {
		c := &p.changes[i]
		if c.name != name {
			continue
		}

		var from, to int
		all, from = splitAt(all, c.since)
		to = len(all)
		if c.until > c.since {
			all, to = splitAt(all, c.until)
		}

		value := parseTag(c.value)
		if !c.backdated || !value.object {
			all = slices.Replace(all, from, to, stretch{from: c.since, value: value, backdated: c.backdated})
			continue
		}

		// A patch of an object leaves the other members as they were in each stretch.
		for j := from; j < to; j++ {
			all[j].value, all[j].backdated = stamp{}.value(&all[j].value, &value), true
		}
	}
	return all
}

// splitAt makes a stretch begin at a time, and returns its index.
func splitAt(all []stretch, ms int64) ([]stretch, int) {
	i := stretchAt(all, ms)
	if all[i].from >= ms {
		return all, i
	}

	rest := all[i]
	rest.from = ms
	return slices.Insert(all, i+1, rest), i + 1
}

// parseTag returns the node of a value that the hub has written itself.
func parseTag(text string) node {
	if text[0] == '{' {
		if n, err := parsePatch([]byte(text)); err == nil {
			return *n
		}
	}
	return node{raw: text}
}
