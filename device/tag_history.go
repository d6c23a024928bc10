package device

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"
)

// MaxTagHistory is how many bytes the earlier values of a twin's tags may take. A short value takes about 30.
const MaxTagHistory = 128 << 10

// tagHistory has the changes of the tags of one ID. A twin keeps it encoded, because most readers of a twin do not
// need it, and so it reaches the twin history, backups and other nodes together with the twin.
//
// # Invariants
//
//   - A tag without a change has always had the value that it has at the end of its life.
//   - The first change of a tag holds for all earlier times, unless the limit has pushed that change out. The tag
//     is then unknown at each time that no other change covers.
//   - A later change beats an earlier one.
//
// Why changes and not periods: a repair with the present twins must find the tags of that moment later, also after
// a correction has replaced the period that had them.
type tagHistory struct {
	earlier []tagLife // of the deleted devices that had the ID, oldest first
	own     tagLife
}

// tagLife belongs to one device, from its creation to its deletion. Times are Unix milliseconds.
type tagLife struct {
	created   int64 // 0 until the first change
	exactFrom int64 // the tags may have changed before this time without a trace
	// lostBefore is the time before which a tag that has neither a value nor a change is unknown.
	lostBefore int64
	changes    []tagChange

	// Only an earlier life has these fields.
	deleted  int64
	replaced int64  // when the next device was created, or 0
	tags     string // as JSON; empty if the limit has pushed the life out
}

// tagChange sets a tag from the time since until before the time until. The time 0 is no limit.
type tagChange struct {
	name         string
	written      int64
	since, until int64
	value        string // JSON; a merge patch if the change is backdated
	backdated    bool
}

func (c *tagChange) bytes() int { return len(c.name) + len(c.value) + 16 }

// holdsNow reports whether the change alone gives the present value.
func (c *tagChange) holdsNow() bool { return c.until == 0 && (!c.backdated || c.value[0] != '{') }

// HasTagHistory reports whether the twin has earlier values of its tags.
func (t *Twin) HasTagHistory() bool { return t.history != "" }

// ForgetTagHistory forgets what was written up to a time in Unix milliseconds. The tags of that moment then hold for all
// earlier times, and later changes keep their periods.
func (t *Twin) ForgetTagHistory(through int64) {
	h := t.tagHistory()
	h.earlier = slices.DeleteFunc(h.earlier, func(l tagLife) bool { return l.deleted <= through })
	for i := range h.earlier {
		h.earlier[i].forget(through)
	}
	h.own.forget(through)

	left := ""
	if len(h.earlier) > 0 || len(h.own.changes) > 0 {
		left = string(h.append(nil))
	}
	if left != t.history {
		t.history = left
		t.Version++
	}
}

// forget keeps only the changes after a time. Each of their tags begins with the value that it had at that time.
func (l *tagLife) forget(through int64) {
	if l.lostBefore <= through {
		l.lostBefore = 0
	}

	values := map[string]string{}
	var kept []tagChange
	for _, c := range l.changes {
		if c.written <= through {
			l.exactFrom = max(l.exactFrom, c.written)
			if c.holdsNow() {
				values[c.name] = c.value
			}
			continue
		}

		if value, isFirst := values[c.name]; isFirst {
			kept = append(kept, tagChange{name: c.name, value: value})
			delete(values, c.name)
		}
		kept = append(kept, c)
	}
	l.changes = kept
}

// Remains returns what stays of a twin when its device is deleted: an empty twin with the history of its tags.
func (t *Twin) Remains(created, deleted time.Time) Twin {
	h := t.startTagHistory(created)
	life := h.own
	life.deleted, life.tags = deleted.UnixMilli(), string(t.Tags.AppendDocument(nil))

	remains := NewTwin()
	remains.setTagHistory(&tagHistory{earlier: append(h.earlier, life)})
	return remains
}

// Inherit gives the twin of a new device the remains of the devices that had its ID.
func (t *Twin) Inherit(remains *Twin, created time.Time) {
	h := remains.tagHistory()
	if len(h.earlier) > 0 {
		h.earlier[len(h.earlier)-1].replaced = created.UnixMilli()
		h.own = tagLife{created: created.UnixMilli(), exactFrom: created.UnixMilli()}
		t.setTagHistory(&h)
	}
}

// DeletedAt returns when the last of the earlier devices was deleted, or the zero time.
func (t *Twin) DeletedAt() time.Time {
	if h := t.tagHistory(); len(h.earlier) > 0 {
		return time.UnixMilli(h.earlier[len(h.earlier)-1].deleted).UTC()
	}
	return time.Time{}
}

// backdate applies a patch of tags to the past. Without an end, it changes the present tags too.
func (t *Twin) backdate(p servicePatch, c *TwinChange, at time.Time) (change DesiredChange, err error) {
	patch, err := parseSection(p.tags)
	hasTags := patch != nil && len(patch.children) > 0

	switch {
	case err != nil:
		return change, err
	case !hasTags || p.hasDesired || c.Replace:
		return change, fmt.Errorf("%w: only a patch of tags can have a date; name at least one tag, and change desired properties separately", ErrArgument)
	case c.Since.After(at) || c.Until.After(at):
		return change, fmt.Errorf("%w: a tag cannot have a date in the future; patch the twin when the time has come", ErrArgument)
	case !c.Until.IsZero() && !c.Until.After(c.Since):
		return change, fmt.Errorf("%w: the period must end after it begins", ErrArgument)
	}

	next := *t
	change, err = next.applyService(p, at)
	if err != nil {
		return DesiredChange{}, err
	}
	if !c.Until.IsZero() { // the patch was applied only to check its size
		next, change = *t, DesiredChange{}
		next.Version++
	}

	h := t.startTagHistory(c.Created)
	for i := range patch.children {
		tag := &patch.children[i]
		made := tagChange{name: tag.key, written: at.UnixMilli(), since: max(c.Since.UnixMilli(), 0), value: tag.json(), backdated: true}
		if !c.Until.IsZero() {
			made.until = c.Until.UnixMilli()
		}
		h.own.add(&t.Tags, made)

		if made.until == 0 && !made.holdsNow() { // the present value must not depend on changes that may be pushed out
			h.own.add(&t.Tags, plainChange(&next.Tags, tag.key, at))
		}
	}

	for _, name := range next.setTagHistory(&h) {
		if _, patched := patch.find(name); patched {
			return DesiredChange{}, fmt.Errorf("%w: the periods of this twin's tags have reached their limit of %d KiB, so the tag %.64q cannot be backdated; "+
				"patch it without a date", ErrTooLarge, MaxTagHistory>>10, name)
		}
	}
	*t = next
	return change, nil
}

// noteTags adds the differences between the tags of two successive versions to the history.
func (t *Twin) noteTags(before *Twin, created, at time.Time) {
	h := before.startTagHistory(created)

	for _, name := range namesOf(&before.Tags.root, &t.Tags.root) {
		if made := plainChange(&t.Tags, name, at); made.value != before.Tags.root.memberJSON(name) {
			h.own.add(&before.Tags, made)
		}
	}
	t.setTagHistory(&h)
}

func plainChange(tags *Section, name string, at time.Time) tagChange {
	return tagChange{name: name, written: at.UnixMilli(), since: at.UnixMilli(), value: tags.root.memberJSON(name)}
}

// startTagHistory returns the history as it is before a change.
func (t *Twin) startTagHistory(created time.Time) tagHistory {
	h := t.tagHistory()
	if h.own.created == 0 {
		h.own.created = max(created.UnixMilli(), 1)
		h.own.exactFrom = max(h.own.created, t.Tags.root.millis())
	}
	return h
}

// add appends a change. A tag's first change is preceded by the value that the tag had until then.
func (l *tagLife) add(before *Section, c tagChange) {
	if !slices.ContainsFunc(l.changes, func(old tagChange) bool { return old.name == c.name }) {
		first := tagChange{name: c.name, value: before.root.memberJSON(c.name)}
		if first.value == nullText {
			first.since = l.lostBefore
		}
		l.changes = append(l.changes, first)
	}
	l.changes = append(l.changes, c)
}

// setTagHistory stores a history within the limit, and returns the tags that have lost changes or have no room.
func (t *Twin) setTagHistory(h *tagHistory) (crowded []string) {
	for h.bytes() > MaxTagHistory {
		name, freed := h.makeRoom()
		crowded = append(crowded, name)
		if !freed {
			break
		}
	}

	t.history = string(h.append(nil))
	return crowded
}

func (h *tagHistory) bytes() int {
	n := h.own.bytes()
	for i := range h.earlier {
		n += h.earlier[i].bytes()
	}
	return n
}

func (l *tagLife) bytes() int {
	n := 40 + len(l.tags)
	for i := range l.changes {
		n += l.changes[i].bytes()
	}
	return n
}

// makeRoom drops the oldest part of whatever takes the most room, so that a tag which changes every second cannot
// push out the periods of the other tags. It returns the name of that tag, or "" for the earlier lives.
func (h *tagHistory) makeRoom() (name string, freed bool) {
	sizes := map[string]int{}
	for i := range h.own.changes {
		c := &h.own.changes[i]
		sizes[c.name] += c.bytes()
		if sizes[c.name] > sizes[name] {
			name = c.name
		}
	}

	if h.bytes()-h.own.bytes() > sizes[name] && h.dropOldestLife() {
		return "", true
	}
	return name, h.own.dropOldestChanges(name) || h.own.dropRemovedTags()
}

// dropOldestLife leaves one empty life in place of all that were dropped.
func (h *tagHistory) dropOldestLife() bool {
	if len(h.earlier) > 1 && h.earlier[0].tags == "" {
		h.earlier = h.earlier[1:]
	}
	if len(h.earlier) == 0 || h.earlier[0].tags == "" {
		return false
	}

	h.earlier[0] = tagLife{deleted: h.earlier[0].deleted, replaced: h.earlier[0].replaced}
	return true
}

// dropOldestChanges drops an eighth of the changes of a tag that precede its present value.
func (l *tagLife) dropOldestChanges(name string) bool {
	seen, older := 0, 0
	for i := range l.changes {
		if c := &l.changes[i]; c.name == name {
			if c.holdsNow() {
				older = seen
			}
			seen++
		}
	}

	left := (older + 7) / 8
	l.changes = slices.DeleteFunc(l.changes, func(c tagChange) bool {
		drops := c.name == name && left > 0
		if drops {
			left--
		}
		return drops
	})
	return older > 0
}

// dropRemovedTags forgets the tags of which only the removal is left. It serves a twin that gets ever new names.
func (l *tagLife) dropRemovedTags() bool {
	last := map[string]tagChange{}
	for _, c := range l.changes {
		last[c.name] = c
	}

	before := len(l.changes)
	l.changes = slices.DeleteFunc(l.changes, func(c tagChange) bool {
		end := last[c.name]
		isRemoved := end.until == 0 && end.value == nullText
		if isRemoved {
			l.lostBefore = max(l.lostBefore, end.written)
		}
		return isRemoved
	})
	return len(l.changes) < before
}

// append appends the stored form (docs/internals/formats/device-state.md).
func (h *tagHistory) append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(h.earlier)))

	for _, l := range append(slices.Clip(h.earlier), h.own) {
		for _, ms := range [...]int64{l.created, l.exactFrom, l.lostBefore, l.deleted, l.replaced} {
			dst = binary.AppendVarint(dst, ms)
		}
		dst = binary.AppendUvarint(appendText(dst, l.tags), uint64(len(l.changes)))

		var previous int64
		for _, c := range l.changes {
			var flags byte
			if c.backdated {
				flags = 1
			}
			dst = binary.AppendVarint(append(dst, flags), c.written-previous)
			dst = binary.AppendVarint(binary.AppendVarint(dst, c.written-c.since), c.until)
			dst = appendText(appendText(dst, c.name), c.value)
			previous = c.written
		}
	}
	return dst
}

// tagHistory decodes the history. A damaged history counts as one that has lost all it had.
func (t *Twin) tagHistory() (h tagHistory) {
	if t.history == "" {
		return h
	}

	d := decoder{in: t.history}
	for n := d.uint(); n > 0 && !d.bad; n-- {
		h.earlier = append(h.earlier, d.tagLife())
	}
	h.own = d.tagLife()

	if d.bad || d.in != "" {
		changed := t.Tags.root.millis()
		return tagHistory{own: tagLife{created: 1, exactFrom: changed, lostBefore: changed}}
	}
	return h
}

func (d *decoder) tagLife() tagLife {
	l := tagLife{created: d.int(), exactFrom: d.int(), lostBefore: d.int(), deleted: d.int(), replaced: d.int(), tags: d.string()}

	var written int64
	for n := d.uint(); n > 0 && !d.bad; n-- {
		backdated := d.byte() == 1
		written += d.int()

		c := tagChange{backdated: backdated, written: written, since: written - d.int(), until: d.int(), name: d.string(), value: d.string()}
		if c.value == "" {
			d.fail()
		}
		l.changes = append(l.changes, c)
	}
	return l
}
