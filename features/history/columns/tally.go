package columns

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Limits of a [tally].
const (
	maxFields  = 4 * maxColumns
	maxMembers = 100 // of a nested object, which may be used as a map
	maxDepth   = 4
	maxName    = 128 // bytes
)

// The results of [typeOf] for values whose type depends on the other values of their field.
const (
	zeroOrOne = syntax.TypeJSON + 1 + iota
	quotedNumber
	placeholder
)

// placeholders are texts that devices send when they have no reading.
var placeholders = []string{"", "-", "--", "n/a", "na", "nan", "null", "none", "unknown", "unavailable", "error"}

// counts has the number of a field's values for each result of [typeOf].
type counts [placeholder + 1]float64

// typeOf returns the narrowest type of a value. TypeInteger stands for the whole numbers that fit both a
// float and a bigint.
func typeOf(v windows.Value) syntax.Type {
	switch whole := windows.WholeAsBigint(v); whole.Kind() {
	case windows.Bigint:
		if n := whole.Bigint(); n == 0 || n == 1 {
			return zeroOrOne
		} else if -sql.MaxExact <= n && n <= sql.MaxExact {
			return syntax.TypeInteger
		}
	case windows.String:
		_, isNumber := windows.ParseNumber(v.Str())
		switch _, isTime := windows.RecognizeTime(v.Str()); {
		case isNumber:
			return quotedNumber
		case slices.ContainsFunc(placeholders, func(s string) bool { return strings.EqualFold(s, v.Str()) }):
			return placeholder
		case !isTime:
		case len(v.Str()) == len("2006-01-02"):
			return syntax.TypeDate
		case windows.HasOffset(v.Str()):
			return syntax.TypeTimestamp
		default:
			return syntax.TypeLocalTimestamp
		}
	}
	return syntax.TypeOf(v.Kind())
}

// sum adds up the counts from one type to another.
func (c *counts) sum(first, last syntax.Type) (n float64) {
	for _, count := range c[first : last+1] {
		n += count
	}
	return n
}

// allNumbers counts the numbers with and without quotes.
func (c *counts) allNumbers() float64 {
	return c.sum(syntax.TypeInteger, syntax.TypeDouble) + c[zeroOrOne] + c[quotedNumber]
}

// commonType returns the type that holds most values, or TypeUnknown if all are null. A tenth of booleans makes
// 0 and 1 booleans, and a fifth of numbers makes the numbers in quotes numbers. Fewer are taken for strays, which
// must not change a column's type. Placeholders never outvote numbers, which would then be sorted as text.
func (c counts) commonType() syntax.Type {
	if booleans := c[syntax.TypeBoolean]; booleans > c.sum(syntax.TypeInteger, syntax.TypeDouble) && 9*booleans >= c[zeroOrOne] {
		c[syntax.TypeBoolean] += c[zeroOrOne]
	} else {
		c[syntax.TypeInteger] += c[zeroOrOne]
	}
	numbers := c.sum(syntax.TypeInteger, syntax.TypeDouble)
	others := max(c[syntax.TypeBoolean], c[syntax.TypeText], c[syntax.TypeJSON], c.sum(syntax.TypeDate, syntax.TypeTimestamp))
	if numbers > 0 && 4*numbers >= c[quotedNumber] && numbers+c[quotedNumber] >= others {
		// Overflowed readings must neither turn the fractions into NULL, nor make divisions drop their remainders.
		if c[syntax.TypeBigint] > max(numbers/2, 10*c[syntax.TypeDouble]) {
			return syntax.TypeBigint
		}
		return syntax.TypeDouble
	}
	c[syntax.TypeText] += c[quotedNumber] + c[placeholder]
	common, most := syntax.TypeUnknown, c.sum(syntax.TypeDate, syntax.TypeTimestamp)
	for t := syntax.TypeDate; t <= syntax.TypeTimestamp; t++ { // each of these types holds the values of the previous one
		if c[t] > 0 {
			common = t
		}
	}
	for _, t := range []syntax.Type{syntax.TypeBoolean, syntax.TypeText, syntax.TypeJSON} {
		if c[t] > most {
			common, most = t, c[t]
		}
	}
	return common
}

// contradicts reports whether the values need another type than the declared one, which may be meant for other devices.
func (c *counts) contradicts(declared syntax.Type) bool {
	var fitting float64
	switch {
	case declared == syntax.TypeUnknown, declared == syntax.TypeBigint && c[syntax.TypeDouble] > 0:
		return true
	case declared.IsNumber():
		fitting = c.allNumbers()
	case declared.IsTime():
		fitting = c.sum(syntax.TypeDate, syntax.TypeTimestamp)
	case declared == syntax.TypeBoolean:
		fitting = c[syntax.TypeBoolean] + c[zeroOrOne]
	default:
		return false
	}
	return fitting == 0 && c.sum(syntax.TypeBoolean, quotedNumber) > 0
}

// tally has the fields of some records, by [keyOf].
type tally map[string]*field

type field struct {
	path []string
	counts
	// The fields with the most values in the columns of files are listed first, and then those with the most votes.
	stored, votes float64
}

func keyOf(path ...string) string { return strings.ToLower(strings.Join(path, "\x00")) }

// at returns the field at a path, and adds it if it is new. The greatest spelling wins, because a name without
// quotes means the field in lower case.
func (t tally) at(path []string) *field {
	key := keyOf(path...)
	f := t[key]
	if f == nil {
		f = &field{}
		t[strings.Clone(key)] = f
	}
	if slices.Compare(path, f.path) > 0 {
		f.path = nil
		for _, name := range path {
			f.path = append(f.path, strings.Clone(name))
		}
	}
	return f
}

// addRecord counts the members of a record that stands for weight records. Each record gives a vote to each of
// its fields, but a very wide record has to divide its votes, so that its names cannot displace all others.
func (t tally) addRecord(members []windows.Field, weight float64) {
	t.addMembers(make([]string, 0, maxDepth), members, weight, weight*maxMembers/float64(max(len(members), maxMembers)))
	if len(t) > 4*maxFields {
		t.trim(maxFields)
	}
}

func (t tally) addMembers(parent []string, members []windows.Field, weight, votes float64) {
	for _, m := range members {
		if m.Name == "" || len(m.Name) > maxName || strings.ContainsRune(m.Name, 0) {
			continue
		}
		path := append(parent, m.Name)
		f := t.at(path)
		f.counts[typeOf(m.Value)] += weight
		f.votes += votes
		if m.Value.Kind() == windows.Record && len(path) < maxDepth && len(m.Value.Record().Fields) <= maxMembers {
			t.addMembers(path, m.Value.Record().Fields, weight, votes)
		}
	}
}

// addPeriods notes that some records are rows of windows. The note is a field without a name, which no record has,
// and ranks so high that it survives trimming.
func (t tally) addPeriods() { t.at([]string{""}).stored = math.MaxInt64 }

func (t tally) hasPeriods() bool { return t[keyOf("")] != nil }

// addColumn notes what a file's column has. Some of those values may have been counted in parsed rows already.
func (t tally) addColumn(path []string, c counts) {
	n := c.sum(syntax.TypeUnknown, placeholder)
	for ; n > 0 && len(path) > 0; path = path[:len(path)-1] {
		f := t.at(path)
		f.stored = max(f.stored, n)
		for i := range c {
			f.counts[i] = max(f.counts[i], c[i])
		}
		c = counts{syntax.TypeJSON: n} // for the objects around the field
	}
}

// add adds the fields of other records.
func (t tally) add(other tally) {
	for _, from := range other {
		f := t.at(from.path)
		f.stored, f.votes = f.stored+from.stored, f.votes+from.votes
		for i, n := range from.counts {
			f.counts[i] += n
		}
	}
}

// ranked returns the most important fields first, and among equals those at the top of the records.
func (t tally) ranked() []*field {
	return slices.SortedFunc(maps.Values(t), func(a, b *field) int {
		return cmp.Or(cmp.Compare(b.stored, a.stored), cmp.Compare(b.votes, a.votes), cmp.Compare(len(a.path), len(b.path)), slices.Compare(a.path, b.path))
	})
}

// trim keeps the first n of the ranked fields.
func (t tally) trim(n int) {
	if len(t) > n {
		for _, f := range t.ranked()[n:] {
			delete(t, keyOf(f.path...))
		}
	}
}
