package backupstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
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

// Thin removes the lists of the scheduled backups that are no longer wanted. [Location.Sweep] frees their space.
func (l Location) Thin(ctx context.Context, keep time.Duration) error {
	all, err := l.List(ctx)
	if err != nil {
		return err
	}

	for _, s := range expendable(all, keep) {
		if err := l.Files.Remove(ctx, s.name); err != nil {
			return err
		}
	}
	return nil
}

// Sweep removes the objects that no backup needs.
func (l Location) Sweep(ctx context.Context) error {
	unused, err := l.objects(ctx)
	if err != nil {
		return err
	}
	names, err := l.listNames(ctx)
	if err != nil {
		return err
	}

	for _, name := range names {
		b, err := l.load(ctx, name)
		if errors.Is(err, ErrDamaged) {
			return fmt.Errorf("%w; delete that file, so that the space of old backups can be freed", err)
		}
		if err != nil {
			return err
		}

		for i := range b.Files {
			delete(unused, b.Files[i].object())
		}
	}

	for name := range unused {
		if err := l.Files.Remove(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
