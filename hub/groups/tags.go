package groups

import (
	"context"
	"slices"
	"sync"

	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/users"
)

// Tags knows which tags decide about rights, and what can write them. It is safe for concurrent use.
type Tags struct {
	users func() *users.Directory
	fixed []string

	mu        sync.Mutex // guards the following
	directory *users.Directory
	ofGroups  protect.Tags // of directory and fixed
	readers   []func() protect.Tags
	writers   []func(context.Context) []protect.Writer
}

// NewTags returns the Tags of the groups of the stored users, and of some fixed conditions, such as those of
// single sign-on.
func NewTags(directory func() *users.Directory, fixed []string) *Tags {
	return &Tags{users: directory, fixed: fixed, ofGroups: tagsOf(fixed)}
}

// tagsOf skips an invalid condition, because such a group has no devices whatever their tags are.
func tagsOf(conditions []string) (tags protect.Tags) {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(conditions))) {
		if g, err := group.Parse(text); err == nil {
			tags = append(tags, g.Tags()...)
		}
	}
	return tags.With(nil)
}

// Add registers a source of further tags to protect, and a source of writers. Either may be nil.
func (t *Tags) Add(reader func() protect.Tags, writers func(context.Context) []protect.Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if reader != nil {
		t.readers = append(t.readers, reader)
	}
	if writers != nil {
		t.writers = append(t.writers, writers)
	}
}

// OfGroups returns the tags that any group depends on. The caller must not change them.
func (t *Tags) OfGroups() protect.Tags {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := t.users(); now != t.directory {
		conditions := slices.Clone(t.fixed)
		for _, a := range now.All() {
			conditions = append(conditions, a.Devices)
		}
		t.directory, t.ofGroups = now, tagsOf(conditions)
	}
	return t.ofGroups
}

// Protected returns the tags that a limited user must not change.
func (t *Tags) Protected() protect.Tags {
	tags := t.OfGroups()
	t.mu.Lock()
	readers := t.readers
	t.mu.Unlock()
	for _, read := range readers {
		tags = tags.With(read())
	}
	return tags
}

// Warnings returns a warning for everything that lets devices set a tag that one of the conditions reads.
func (t *Tags) Warnings(ctx context.Context, conditions ...string) (warnings []string) {
	tags := tagsOf(conditions)
	if len(tags) == 0 {
		return nil
	}
	t.mu.Lock()
	sources := t.writers
	t.mu.Unlock()
	for _, list := range sources {
		warnings = append(warnings, tags.Warnings(list(ctx)...)...)
	}
	return warnings
}
