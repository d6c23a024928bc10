package groups

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/users"
)

// TagOptions are the dependencies of [Tags]. All are required, except for Fixed.
type TagOptions struct {
	Users func() *users.Directory
	// Fixed are the users without an account, such as the entries of oidc.roles.
	Fixed  []users.User
	Finder group.Finder
	// CatchUp waits until this node knows the settings that other nodes have stored.
	CatchUp func(context.Context) error
}

// Tags knows what reads tags, and what can write them. It is safe for concurrent use.
//
// Each compiler reports the tags that its result reads, and each kind of stored thing has a [Source] that
// asks its compiler. Nothing is recorded when a reader is stored, so readers from a backup or an earlier
// release count too. A test in internal/dev/lint fails if a package calls a compiler and names no source.
type Tags struct {
	o TagOptions

	mu        sync.Mutex // guards the following
	directory *users.Directory
	ofGroups  protect.Tags // of directory and o.Fixed
	sources   []Source
	writers   []func(context.Context) []protect.Writer
}

// NewTags returns Tags whose only source is the groups of the users.
func NewTags(o TagOptions) *Tags {
	t := &Tags{o: o}
	t.sources = []Source{FromFunc("users", protect.Reader{What: "a device group", Rights: true}, t.OfGroups)}
	return t
}

func tagsOf(conditions []string) protect.Tags {
	return protect.Tags(query.ConditionTags(slices.Compact(slices.Sorted(slices.Values(conditions)))...)).With(nil)
}

// Add registers sources of readers, and a source of writers. Either may be nil.
func (t *Tags) Add(readers []Source, writers func(context.Context) []protect.Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sources = append(t.sources, readers...)
	if writers != nil {
		t.writers = append(t.writers, writers)
	}
}

func (t *Tags) everybody(d *users.Directory) []users.User {
	all := slices.Clone(t.o.Fixed)
	for _, a := range d.All() {
		all = append(all, a.User)
	}
	return all
}

// OfGroups returns the tags that any group depends on. The caller must not change them.
func (t *Tags) OfGroups() protect.Tags {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := t.o.Users(); now != t.directory {
		var conditions []string
		for _, u := range t.everybody(now) {
			conditions = append(conditions, u.Devices)
		}
		t.directory, t.ofGroups = now, tagsOf(conditions)
	}
	return t.ofGroups
}

// readers lists the readers of the wanted sources.
func (t *Tags) readers(ctx context.Context, wanted func(Source) bool) (all []protect.Reader, err error) {
	t.mu.Lock()
	sources := t.sources
	t.mu.Unlock()
	for _, s := range sources {
		if !wanted(s) {
			continue
		}
		list, err := s.List(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot find out which tags the %s read: %w", s.Resource, err)
		}
		all = append(all, list...)
	}
	return all, nil
}

func isLocal(s Source) bool { return !s.Remote }

// Check returns an error that wraps [protect.ErrRefused] if a limited operator must not make a change. Any
// other error means that the readers are not known at the moment.
func (t *Tags) Check(ctx context.Context, c protect.Change) error {
	if len(c.Tags) == 0 {
		return nil
	}
	if err := t.o.CatchUp(ctx); err != nil {
		return err
	}
	remote, err := t.readers(ctx, func(s Source) bool { return s.Remote && len(c.Writable) == 0 })
	if err != nil {
		return err
	}
	return t.check(ctx, c, remote)
}

// StepCheck returns a function like [Tags.Check] for the steps of jobs. Asking all partitions for each
// device would be too slow, so the function uses their answer for a second.
func (t *Tags) StepCheck(now func() time.Time) func(context.Context, protect.Change) error {
	var mu sync.Mutex // guards kept and keptAt
	var kept []protect.Reader
	var keptAt time.Time
	return func(ctx context.Context, c protect.Change) error {
		mu.Lock()
		defer mu.Unlock()
		// A kept answer may refuse because of a job that has ended, so only a new answer is final.
		if now().Sub(keptAt).Abs() < time.Second {
			if err := t.check(ctx, c, kept); err == nil {
				return nil
			}
		}
		remote, err := t.readers(ctx, func(s Source) bool { return s.Remote })
		if err != nil {
			return err
		}
		kept, keptAt = remote, now()
		return t.check(ctx, c, kept)
	}
}

func (t *Tags) check(ctx context.Context, c protect.Change, remote []protect.Reader) error {
	local, err := t.readers(ctx, isLocal)
	if err != nil {
		return err
	}
	for _, r := range append(local, remote...) {
		refused := c.CheckReader(r)
		if refused == nil {
			continue
		}
		if r.Group == "" {
			return refused
		}
		// A limited user's job or campaign protects only the devices that it can reach. Otherwise one
		// customer could lock the tags of all others.
		if g, err := group.Parse(r.Group); err == nil {
			if reaches, err := t.o.Finder.Has(ctx, g, c.Twin.Device); err != nil || reaches {
				return cmp.Or(err, refused)
			}
		}
	}
	return c.CheckListed()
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
