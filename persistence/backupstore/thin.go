package backupstore

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

// leastKept is how many of the newest scheduled backups stay, however old they seem. A clock that jumps must not
// leave a single backup.
const leastKept = 3

// spacing returns the distance between the backups that are kept at an age, or 0 to keep all.
func spacing(age time.Duration) time.Duration {
	const day = 24 * time.Hour

	switch {
	case age < time.Hour:
		return 0
	case age < day:
		return time.Hour
	case age < 7*day:
		return day
	}
	return 7 * day
}

// expendable returns the scheduled backups that are too old, or too close to an earlier one. all is in order.
//
// Ages count from the newest backup, so nothing expires while backups fail. Of each hour, day or week, the first
// backup stays, because that choice does not change as the backups grow older.
func expendable(all []Summary, keep time.Duration) (list []Summary) {
	scheduled := slices.DeleteFunc(slices.Clone(all), func(s Summary) bool { return !s.Scheduled })
	if len(scheduled) <= leastKept {
		return nil
	}

	newest := scheduled[len(scheduled)-1].Created
	var kept time.Time
	for _, s := range scheduled[:len(scheduled)-leastKept] {
		age := newest.Sub(s.Created)
		step := spacing(age)
		isClose := step > 0 && s.Created.Truncate(step).Equal(kept.Truncate(step))

		if age > keep || isClose {
			list = append(list, s)
		} else {
			kept = s.Created
		}
	}
	return list
}

// Thin removes the lists of the scheduled backups that are no longer wanted, as far as the location's locks allow.
// [Catalog.Sweep] frees their space.
//
// The backups of another hub key stay. They alone have the secrets of a hub that was restored without its key.
func (c *Catalog) Thin(ctx context.Context, keep time.Duration, hubKey []byte) error {
	own := slices.DeleteFunc(slices.Clone(c.lists), func(s Summary) bool { return !s.HasKey(hubKey) })
	precious, err := c.lastGoodCopies(ctx, own)
	if err != nil {
		return err
	}

	for _, s := range expendable(own, keep) {
		b, err := c.load(ctx, s)
		if err != nil {
			return err
		}
		if b == nil || precious[s.Number] {
			continue
		}

		switch err := c.location.Files.Remove(ctx, s.stored.Name); {
		case errors.Is(err, destination.ErrLocked): // a later backup tries again
		case err != nil:
			return err
		default:
			c.count(b, -1)
			c.lists = slices.DeleteFunc(c.lists, func(kept Summary) bool { return kept.stored.Name == s.stored.Name })
		}
	}
	return nil
}

// lastGoodCopies returns the numbers of the backups that must stay because the hub has damaged or lost files. For each
// such file, that is the newest backup with a good copy. If the newest backup cannot be restored, it is also the newest
// one that can.
func (c *Catalog) lastGoodCopies(ctx context.Context, all []Summary) (map[int64]bool, error) {
	if len(all) == 0 || all[len(all)-1].DamagedFiles == 0 {
		return nil, nil
	}

	precious := map[int64]bool{}
	var lacking map[string]bool
	var damage knownDamage
	hasRestorable := false
	for _, s := range slices.Backward(all) {
		b, err := c.load(ctx, s)
		if err != nil {
			return nil, err
		}
		if b == nil {
			continue
		}
		damage.share(b)

		if lacking == nil {
			lacking = map[string]bool{}
			for _, fault := range b.Faults() {
				lacking[identity(fault.File)] = true
			}
		}

		for i := range b.Files {
			if f := &b.Files[i]; lacking[identity(f.Name)] && f.Damage == "" {
				precious[s.Number], lacking[identity(f.Name)] = true, false
			}
		}
		if !hasRestorable && b.HasSoundLog() {
			precious[s.Number], hasRestorable = true, true
		}
	}
	return precious, nil
}

// identity returns what tells a file from all others. The history moves a file to the folder of its day, but never
// uses a base name twice.
func identity(name string) string {
	if strings.HasPrefix(name, "history/") {
		return path.Base(name)
	}
	return name
}
