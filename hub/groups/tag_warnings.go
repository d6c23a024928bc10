package groups

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/internal/users"
)

// maxWarnings keeps a file with many rules from flooding the output.
const maxWarnings = 10

// Watch notes the readers of one resource of the admin API. The result warns about the tags that readers have
// gained since, and that a limited operator may still change.
func (t *Tags) Watch(ctx context.Context, resource string) (warnings func() []string) {
	wanted := func(s Source) bool { return s.Resource == resource }
	t.mu.Lock()
	hasSource := slices.ContainsFunc(t.sources, wanted)
	t.mu.Unlock()

	writable := t.writableTags()
	if !hasSource || len(writable) == 0 {
		return func() []string { return nil }
	}

	before, _ := t.readers(ctx, func(s Source) bool { return wanted(s) || isLocal(s) }) // after a failure, every reader is new
	return func() []string {
		after, err := t.readers(ctx, wanted)
		if err != nil {
			return []string{"check whether limited operators can change the tags that this change reads, because the hub " + err.Error()}
		}
		return newReaderWarnings(writable, before, after)
	}
}

// writableTags returns the tags that are listed as writable for any limited operator.
func (t *Tags) writableTags() (tags protect.Tags) {
	for _, u := range t.everybody(t.o.Users()) {
		if u.Limited() && u.Role == users.Operator {
			tags = append(tags, protect.Listed(u.WritableTags)...)
		}
	}
	return tags
}

// newReaderWarnings names no user, because operators get the warnings too, and may not list the users.
func newReaderWarnings(writable protect.Tags, before, after []protect.Reader) (warnings []string) {
	var locked protect.Tags
	known := map[string]protect.Tags{}
	for _, r := range before {
		known[r.What] = known[r.What].With(r.Tags)
		if r.Rights {
			locked = locked.With(r.Tags)
		}
	}

	for _, r := range after {
		if r.Group != "" || r.Rights { // it stays within one group, or protects even a writable tag
			continue
		}

		for _, tag := range r.Tags.With(nil) {
			covers := func(other []string) bool { return len(other) <= len(tag) }
			isNew := !slices.ContainsFunc(append(locked.Overlapping(tag), known[r.What].Overlapping(tag)...), covers)
			if isNew && len(writable.Overlapping(tag)) > 0 && len(warnings) < maxWarnings {
				warnings = append(warnings, fmt.Sprintf("%s reads %.200s, which a limited operator can change; "+
					"to protect the tag, remove it from the users' --writable-tags", r.What, protect.Name(tag)))
			}
		}
	}
	return warnings
}

// WritableWarnings returns a warning for each reader in the settings that reads a user's writable tags.
func (t *Tags) WritableWarnings(ctx context.Context, u users.User) (warnings []string) {
	readers, _ := t.readers(ctx, func(s Source) bool { return isLocal(s) && len(u.WritableTags) > 0 }) // only a remote source can fail
	for _, r := range readers {
		for _, tag := range protect.Listed(u.WritableTags) {
			effect := "the user may be able to act outside the group"
			if r.Rights {
				effect = "the user still cannot change what it reads"
			}
			if len(r.Tags.Overlapping(tag)) > 0 && len(warnings) < maxWarnings {
				warnings = append(warnings, fmt.Sprintf("%s reads the writable tag %s, so %s", r.What, strings.Join(tag, "."), effect))
			}
		}
	}
	return warnings
}
