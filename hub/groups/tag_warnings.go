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

// Watch notes the readers of one resource of the admin API, or all readers in the settings if resource is
// empty. The result warns about the tags that readers have gained since, and that a limited operator could
// have set. Protection cannot undo such a value.
func (t *Tags) Watch(ctx context.Context, resource string) (warnings func() []string) {
	wanted := func(s Source) bool { return s.Resource == resource || resource == "" && isLocal(s) }
	t.mu.Lock()
	hasSource := slices.ContainsFunc(t.sources, wanted)
	t.mu.Unlock()
	var operators []users.User
	if hasSource {
		operators = t.limitedOperators()
	}
	if len(operators) == 0 {
		return func() []string { return nil }
	}
	before, _ := t.readers(ctx, func(s Source) bool { return wanted(s) || isLocal(s) }) // after a failure, every reader is new
	return func() []string {
		after, err := t.readers(ctx, wanted)
		if err != nil {
			return []string{"check whether limited operators have set the tags that this change reads, because the hub " + err.Error()}
		}
		return newReaderWarnings(operators, before, after)
	}
}

// Exposed returns the warnings of [Tags.Watch] as if all readers in the settings were new, apart from
// those that decide about rights.
func (t *Tags) Exposed(ctx context.Context) []string {
	operators := t.limitedOperators()
	if len(operators) == 0 {
		return nil
	}
	all, _ := t.readers(ctx, isLocal) // only a remote source can fail
	return newReaderWarnings(operators, slices.DeleteFunc(slices.Clone(all), func(r protect.Reader) bool { return !r.Rights }), all)
}

func (t *Tags) limitedOperators() []users.User {
	return slices.DeleteFunc(t.everybody(t.o.Users()), func(u users.User) bool { return !u.Limited() || u.Role != users.Operator })
}

// newReaderWarnings names no user, because operators get the warnings too, and may not list the users.
func newReaderWarnings(operators []users.User, before, after []protect.Reader) (warnings []string) {
	var locked, listed protect.Tags
	known, anyTag := map[string]protect.Tags{}, false
	for _, r := range before {
		if known[r.What] = known[r.What].With(r.Tags); r.Rights {
			locked = locked.With(r.Tags)
		}
	}
	for _, u := range operators {
		listed, anyTag = append(listed, protect.Listed(u.WritableTags)...), anyTag || len(u.WritableTags) == 0
	}
	for _, r := range after {
		for _, tag := range r.Tags.With(nil) {
			covers := func(other []string) bool { return len(other) <= len(tag) }
			switch isListed := len(listed.Overlapping(tag)) > 0; {
			case len(warnings) == maxWarnings:
				return append(warnings, "limited operators may have set further tags that are not listed here")
			case r.Group != "" || slices.ContainsFunc(append(locked.Overlapping(tag), known[r.What].Overlapping(tag)...), covers):
			case isListed && !r.Rights:
				warnings = append(warnings, fmt.Sprintf("%s reads %.200s, which a limited operator could have set and can still change; check the tag's values, and the --writable-tags of the users", r.What, protect.Name(tag)))
			case isListed || anyTag:
				warnings = append(warnings, fmt.Sprintf("%s reads %.200s, which a limited operator could have set before; check the tag's values, and limit such users with --writable-tags", r.What, protect.Name(tag)))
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
