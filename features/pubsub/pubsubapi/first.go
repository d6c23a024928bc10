package pubsubapi

import (
	"slices"
	"strings"
)

// firstItems keeps the items with the lowest keys among any number of items, which may come in any order.
// It holds at most twice its limit, so a page of a long list needs no copy of that list.
type firstItems[T any] struct {
	limit int
	key   func(T) string
	items []T
	// bound is the key from which on items are missing, or "" if none is missing.
	bound string
}

// wants reports whether an item with this key can still be among the first.
func (f *firstItems[T]) wants(key string) bool { return f.bound == "" || key < f.bound }

// add takes an item whose key is not empty. Of several items with one key, the last is kept.
func (f *firstItems[T]) add(item T) {
	if !f.wants(f.key(item)) {
		return
	}
	if f.items = append(f.items, item); len(f.items) > 2*f.limit {
		f.trim()
	}
}

// endAfter drops the items behind a key, because a source has left out its own items behind that key.
func (f *firstItems[T]) endAfter(key string) {
	if next := key + "\x00"; f.wants(next) {
		f.bound = next
		f.items = slices.DeleteFunc(f.items, func(item T) bool { return f.key(item) > key })
	}
}

func (f *firstItems[T]) trim() {
	slices.Reverse(f.items) // so that CompactFunc keeps the item that was added last
	slices.SortStableFunc(f.items, func(a, b T) int { return strings.Compare(f.key(a), f.key(b)) })
	f.items = slices.CompactFunc(f.items, func(a, b T) bool { return f.key(a) == f.key(b) })
	if len(f.items) > f.limit {
		f.bound, f.items = f.key(f.items[f.limit]), f.items[:f.limit]
	}
}

// page returns the first items in the order of their keys, and whether there are more. The page ends
// early with the item that takes the sum of the sizes beyond maxPageBytes.
func (f *firstItems[T]) page(size func(T) int) (items []T, more bool) {
	f.trim()
	total := 0
	for i, item := range f.items {
		if total > maxPageBytes {
			return f.items[:i], true
		}
		total += size(item)
	}
	return f.items, f.bound != ""
}
