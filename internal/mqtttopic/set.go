package mqtttopic

import (
	"iter"
	"strings"
	"unicode/utf8"
)

// Set holds the subscriptions of one client in an immutable text, so that it can be shared, compared,
// stored and sent to other nodes as it is. Messages between nodes require that the text is valid UTF-8.
// The zero Set is empty.
//
// The filters of a device mostly begin alike, so an entry has only the part of its filter that differs
// from the filter before it (docs/internals/formats/device-state.md).
type Set string

// Limits of a [Set].
const (
	MaxSetFilters = 512
	MaxSetBytes   = 6 << 10 // encoded
)

// maxSubscriptionID is the largest subscription identifier of MQTT 5.
const maxSubscriptionID = 1<<28 - 1

// Subscription is an entry of a [Set].
type Subscription struct {
	Filter string // with the prefix $share/GROUP/ if it has one
	ID     uint32 // subscription identifier; 0 is none
	Acked  bool   // the QoS is above 0
}

// With returns the set with a subscription added, or in place of the one with the same filter. The
// filter must be valid. If the result would exceed a limit, With returns s and false.
func (s Set) With(sub Subscription) (Set, bool) {
	next, count := s.replace(sub.Filter, &sub)
	if count > MaxSetFilters || len(next) > MaxSetBytes {
		return s, false
	}
	return next, true
}

// Without returns the set without a filter, and reports whether s has that filter.
func (s Set) Without(filter string) (Set, bool) {
	next, _ := s.replace(filter, nil)
	return next, next != s
}

// All returns the subscriptions in the order in which they were added.
func (s Set) All() iter.Seq[Subscription] {
	return func(yield func(Subscription) bool) {
		for r := (setReader{rest: s}); r.next(); {
			if !yield(Subscription{string(r.filter), uint32(r.options >> 1), r.options&1 != 0}) {
				return
			}
		}
	}
}

// Match returns the subscriptions whose filters match a topic.
func (s Set) Match(topic string) (found []Subscription) {
	for sub := range s.All() {
		if _, filter, err := CutShare(sub.Filter); err == nil && Match(filter, topic) {
			found = append(found, sub)
		}
	}
	return found
}

// Valid reports whether a text from a store is a well-formed set.
func (s Set) Valid() bool {
	r, count := setReader{rest: s}, 0
	for r.next() {
		count++
	}
	return r.rest == "" && count <= MaxSetFilters && len(s) <= MaxSetBytes && utf8.ValidString(string(s))
}

// replace puts sub in the place of a filter or at the end, and removes the filter if sub is nil. It
// also returns the number of entries.
func (s Set) replace(filter string, sub *Subscription) (Set, int) {
	w := setWriter{out: make([]byte, 0, len(s)+len(filter)+8)}
	put := func() {
		if sub == nil {
			return
		}
		options := uint64(sub.ID) << 1
		if sub.Acked {
			options |= 1
		}
		w.add([]byte(filter), options)
		sub = nil
	}
	for r := (setReader{rest: s}); r.next(); {
		if string(r.filter) == filter {
			put()
		} else {
			w.add(r.filter, r.options)
		}
	}
	put()
	return Set(w.out), w.count
}

type setWriter struct {
	out, previous []byte
	count         int
}

func (w *setWriter) add(filter []byte, options uint64) {
	shared := 0
	for shared < min(len(filter), len(w.previous)) && filter[shared] == w.previous[shared] {
		shared++
	}
	for shared > 0 && shared < len(filter) && !utf8.RuneStart(filter[shared]) {
		shared--
	}
	w.out = appendNumber(appendNumber(w.out, options), uint64(shared))
	w.out = append(append(w.out, filter[shared:]...), 0)
	w.previous = append(w.previous[:shared], filter[shared:]...)
	w.count++
}

type setReader struct {
	rest    Set
	filter  []byte // valid until the next call of next
	options uint64
}

// next reads an entry. It returns false at the end of the set, and before a malformed entry.
func (r *setReader) next() bool {
	options, rest, ok := cutNumber(string(r.rest))
	if !ok || options>>1 > maxSubscriptionID {
		return false
	}
	shared, rest, ok := cutNumber(rest)
	if !ok || shared > uint64(len(r.filter)) || shared < uint64(len(r.filter)) && !utf8.RuneStart(r.filter[shared]) {
		return false
	}
	suffix, rest, ok := strings.Cut(rest, "\x00")
	if !ok || int(shared)+len(suffix) > MaxLength {
		return false
	}
	r.rest, r.filter, r.options = Set(rest), append(r.filter[:shared], suffix...), options
	return true
}

// A number is a varint of ASCII bytes: each byte has 6 bits of the number, and moreDigits if a byte follows.
const (
	digitBits  = 6
	moreDigits = 1 << digitBits
	maxDigits  = 5
)

func appendNumber(dst []byte, n uint64) []byte {
	for ; n >= moreDigits; n >>= digitBits {
		dst = append(dst, byte(n%moreDigits)|moreDigits)
	}
	return append(dst, byte(n))
}

func cutNumber(text string) (n uint64, rest string, ok bool) {
	for i := 0; i < min(len(text), maxDigits) && text[i] < utf8.RuneSelf; i++ {
		n |= uint64(text[i]%moreDigits) << (i * digitBits)
		if text[i] < moreDigits {
			return n, text[i+1:], true
		}
	}
	return 0, "", false
}
