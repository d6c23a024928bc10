package castore

import (
	"context"
	"slices"
	"time"
)

// minRetirement keeps a retired CA long enough for the requests that it was signing during the
// rotation to be stored and counted.
const minRetirement = 5 * time.Minute

// Ended reports whether the CA is retired, and all certificates that the hub has seen of it have expired.
func (h History) Ended(now time.Time) bool {
	return !h.Retired.IsZero() && now.After(h.Retired.Add(minRetirement)) && now.After(h.Until)
}

// Retain notes when the last certificate of a retired CA expires, and deletes the CA with its key
// once that time has passed. ca is as the caller saw it before it found that time. If the CA has
// been used again since, Retain does nothing.
func (s *Store) Retain(ctx context.Context, ca CA, last time.Time) error {
	now := s.o.Now()
	if ca.Retired.IsZero() || !last.After(ca.Until) && !ca.Ended(now) {
		return nil
	}
	return s.change(ctx, nil, func(list []storedCA) ([]storedCA, error) {
		i := slices.IndexFunc(list, func(c storedCA) bool { return c.ID == ca.ID() && c.Retired.Equal(ca.Retired) })
		if i < 0 {
			return list, nil
		}
		if last.After(list[i].Until) {
			list[i].Until = last.UTC()
		}
		if list[i].Ended(now) {
			list = slices.Delete(list, i, i+1)
		}
		return list, nil
	})
}
