package backupstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

// Catalog knows which objects the backups of a location need. A node keeps its catalog between backups, so that it
// need not read all lists again. The zero value is ready for any location, and one goroutine uses it at a time.
type Catalog struct {
	location Location
	lists    []Summary // the oldest first
	needs    map[string]need
	damaged  map[string]bool // as in Written
}

// need describes an object that readable lists have.
type need struct {
	size  int64
	count int // of the entries in all lists
}

// Update makes the catalog that of a location after a backup. The other methods need this call first.
func (c *Catalog) Update(ctx context.Context, l Location, written Written) error {
	stored, err := l.lists(ctx)
	if err != nil {
		return err
	}

	known := map[string]Summary{}
	for _, s := range c.lists {
		if s.Problem == "" && !written.suspectsLists {
			known[s.stored.Name] = s
		}
	}
	changed := slices.DeleteFunc(slices.Clone(stored), func(f destination.Info) bool {
		was := known[f.Name].stored
		return was.Size == f.Size && was.Modified.Equal(f.Modified)
	})

	// Nobody can tell any more what a list has needed that somebody else has removed or changed.
	needs := c.needs
	if len(known) == 0 || len(stored)-len(changed) < len(known) {
		known, needs = nil, map[string]need{}
	}

	*c = Catalog{location: l, needs: needs, damaged: written.damaged}
	for _, f := range stored {
		s, isKnown := known[f.Name]
		if !isKnown {
			var b *Backup
			if s, b, err = l.summarize(ctx, f); err != nil {
				*c = Catalog{}
				return err
			}
			c.count(b, 1)
		}
		c.lists = append(c.lists, s)
	}
	return nil
}

// count adds the needs of a backup, which may be nil, or with the step -1 takes them back.
func (c *Catalog) count(b *Backup, step int) {
	if b == nil {
		return
	}

	for i := range b.Files {
		f := &b.Files[i]
		if n := c.needs[f.Sum].count + step; n > 0 {
			c.needs[f.Sum] = need{size: f.Size, count: n}
		} else {
			delete(c.needs, f.Sum)
		}
	}
}

// Sweep removes the objects that no backup needs, as far as the location's locks allow. It also returns the numbers
// of the backups whose lists or objects are damaged or have vanished.
func (c *Catalog) Sweep(ctx context.Context) (damaged []int64, err error) {
	stored, err := c.location.objects(ctx)
	if err != nil {
		return nil, err
	}

	isLost := func(sum string, size int64) bool { return c.damaged[sum] || stored.newest(sum).Size != size }
	damaged, err = c.damagedBackups(ctx, isLost)
	if err != nil {
		return nil, err
	}

	horizon := c.horizon()
	for sum, copies := range stored {
		for i, f := range copies {
			// The first copy stays too. Once a list cannot be read, only that copy's age shows that it may be needed.
			isNeeded := c.needs[sum].count > 0 && (i == 0 || i == len(copies)-1)
			if isNeeded || !f.Modified.After(horizon) {
				continue
			}
			if err := c.location.Files.Remove(ctx, f.Name); err != nil && !errors.Is(err, destination.ErrLocked) {
				return damaged, err
			}
		}
	}
	return damaged, nil
}

// horizon returns the time up to which a stored object may belong to a list that cannot be read. Each backup stores
// its objects before its list.
func (c *Catalog) horizon() (latest time.Time) {
	const clockMargin = time.Minute // a bucket has several servers

	for _, s := range c.lists {
		if until := s.stored.Modified.Add(clockMargin); s.Problem != "" && until.After(latest) {
			latest = until
		}
	}
	return latest
}

func (c *Catalog) damagedBackups(ctx context.Context, isLost func(sum string, size int64) bool) (numbers []int64, _ error) {
	hasLoss := false
	for sum, n := range c.needs {
		hasLoss = hasLoss || isLost(sum, n.size)
	}

	for _, s := range c.lists {
		isDamaged := s.Problem != "" && !s.Archived
		if hasLoss && s.Problem == "" {
			b, err := c.load(ctx, s)
			if err != nil {
				return nil, err
			}
			isDamaged = b != nil && slices.ContainsFunc(b.Files, func(f File) bool { return isLost(f.Sum, f.Size) })
		}

		if isDamaged {
			numbers = append(numbers, s.Number)
		}
	}
	return numbers, nil
}

// load returns nil for a list that has become unreadable since the catalog has read it.
func (c *Catalog) load(ctx context.Context, s Summary) (*Backup, error) {
	_, b, err := c.location.summarize(ctx, s.stored)
	return b, err
}
