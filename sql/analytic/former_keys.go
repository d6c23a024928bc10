package analytic

import (
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// presentKey returns the key of a stored entry of a ranking in the present encoding. The releases up to 0.4 wrote the
// descending parts of a key without their [windows.Tier], so those entries would rank below all new ones.
func presentKey(c *sql.AnalyticCall, key []byte) []byte {
	if !lacksTiers(c, key) {
		return key
	}

	var converted []byte
	for part := 0; len(key) > 0; part++ {
		desc := c.Kind == sql.AnalyticExtreme || (part < len(c.Order) && c.Order[part].Desc)
		v, size := formerPart(key, desc)
		if size == 0 {
			break
		}

		if desc {
			converted = append(converted, windows.Tier(v.Kind()))
		}
		converted, key = append(converted, key[:size]...), key[size:]
	}
	return append(converted, key...)
}

// lacksTiers reports whether a key has a descending part, and the first such part does not begin with a tier.
func lacksTiers(c *sql.AnalyticCall, key []byte) bool {
	ascending := 0
	if c.Kind != sql.AnalyticExtreme {
		ascending = slices.IndexFunc(c.Order, func(o sql.AnalyticOrder) bool { return o.Desc })
	} else if c.Aggregate.Kind != windows.Max {
		return false
	}

	for range ascending {
		_, rest, err := windows.CutTuple(key)
		if err != nil || len(rest) == 0 {
			return false
		}
		key = rest[1:] // without the closing byte
	}
	return ascending >= 0 && len(key) > 0 && !windows.IsTier(key[0])
}

// formerPart returns the first value of a key without tiers, and its size with the closing byte. The size is 0 if the
// key is malformed.
func formerPart(key []byte, desc bool) (_ windows.Value, size int) {
	key = slices.Clone(key)
	for i := 0; desc && i < len(key); i++ {
		key[i] = ^key[i]
	}

	first, rest, err := windows.CutTuple(key)
	if err != nil || len(rest) == 0 {
		return windows.Value{}, 0
	}

	values, err := windows.DecodeTuple(first, nil)
	if err != nil {
		return windows.Value{}, 0
	}
	return values[0], len(first) + 1
}
