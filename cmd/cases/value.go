package cases

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/sql/recordfile"
	"github.com/gemello/gemello/windows"
)

// canon writes values so that equal ones are equal texts: members in the order of their
// names, numbers by value, times in UTC. The text must be valid
// JSON without blanks.
//
// Integers keep all of their digits: 9007199254740993 is not 9007199254740992. A number that
// is no bigint is the float that a reader makes of it, with the digits that rows have.
type canon struct {
	text    []byte
	at      int
	members []span // of the objects around the value at hand
	spare   []byte // to sort them in
}

// span is a member that was written: its name ends at value, it ends behind its comma.
type span struct{ from, value, to int }

// row appends the text by which a row is compared, without some columns. They are written as
// in the text.
func (c *canon) row(dst, compact []byte, ignore [][]byte) []byte {
	c.text, c.at = compact, 0
	return c.value(dst, ignore)
}

func (c *canon) value(dst []byte, ignore [][]byte) []byte {
	switch c.text[c.at] {
	case '{':
		return c.object(dst, ignore)
	case '[':
		dst = append(dst, '[')
		for c.at++; c.text[c.at] != ']'; {
			if c.text[c.at] == ',' {
				dst = append(dst, ',')
				c.at++
			}
			dst = c.value(dst, nil)
		}
		c.at++
		return append(dst, ']')
	case '"':
		from := len(dst)
		return plainTime(c.str(dst), from)
	case 't', 'n':
		c.at += 4
		return append(dst, c.text[c.at-4:c.at]...)
	case 'f':
		c.at += 5
		return append(dst, "false"...)
	}
	from := c.at
	for c.at < len(c.text) && c.text[c.at] != ',' && c.text[c.at] != '}' && c.text[c.at] != ']' {
		c.at++
	}
	return appendNumber(dst, c.text[from:c.at])
}

// object writes each member with a comma behind it, so that they can change places, and makes
// the last comma the bracket.
func (c *canon) object(dst []byte, ignore [][]byte) []byte {
	dst = append(dst, '{')
	start, first := len(dst), len(c.members)
	sorted := true
	for c.at++; c.text[c.at] != '}'; {
		if c.text[c.at] == ',' {
			c.at++
		}
		m := span{from: len(dst)}
		dst = c.str(dst)
		m.value = len(dst)
		c.at++ // the colon
		dst = append(c.value(append(dst, ':'), nil), ',')
		m.to = len(dst)
		if name := dst[m.from:m.value]; slices.ContainsFunc(ignore, func(i []byte) bool { return bytes.Equal(i, name) }) {
			dst = dst[:m.from]
			continue
		}
		if n := len(c.members); n > first {
			before := c.members[n-1]
			sorted = sorted && bytes.Compare(dst[before.from:before.value], dst[m.from:m.value]) <= 0
		}
		c.members = append(c.members, m)
	}
	c.at++
	members := c.members[first:]
	if !sorted {
		slices.SortStableFunc(members, func(a, b span) int { return bytes.Compare(dst[a.from:a.value], dst[b.from:b.value]) })
		c.spare = c.spare[:0]
		for _, m := range members {
			c.spare = append(c.spare, dst[m.from:m.to]...)
		}
		copy(dst[start:], c.spare)
	}
	c.members = c.members[:first]
	if len(members) == 0 {
		return append(dst, '}')
	}
	dst[len(dst)-1] = '}'
	return dst
}

// str appends a string in its one spelling.
func (c *canon) str(dst []byte) []byte {
	from, plain := c.at, true
	for c.at++; c.text[c.at] != '"'; c.at++ {
		if b := c.text[c.at]; b == '\\' {
			plain = false
			c.at++
		} else if b >= 0x7f {
			plain = false
		}
	}
	c.at++
	if plain {
		return append(dst, c.text[from:c.at]...)
	}
	return appendPlain(dst, c.text[from:c.at])
}

// appendPlain appends a string with characters that can be written in several ways.
func appendPlain(dst, text []byte) []byte {
	var s string
	if json.Unmarshal(text, &s) != nil {
		return append(dst, text...)
	}
	return append(dst, recordfile.Quote(s)...)
}

// plainTime rewrites the JSON string at dst[from:] in UTC, if the string is a time with an offset or Z.
// A time without an offset stays, because it may be a local time.
func plainTime(dst []byte, from int) []byte {
	quoted := dst[from:]
	if len(quoted) < len(`"2006-01-02T15:04Z"`) || quoted[5] != '-' {
		return dst
	}
	text := string(quoted[1 : len(quoted)-1])
	t, err := time.Parse(time.RFC3339Nano, text) // keeps the digits that a Tick would lose
	if err != nil {
		tick, ok := windows.ParseExtendedTime(text)
		if !ok || !windows.HasOffset(text) {
			return dst
		}
		t = tick.Time()
	}
	return append(t.UTC().AppendFormat(dst[:from+1], time.RFC3339Nano), '"')
}

func appendNumber(dst, text []byte) []byte {
	if !bytes.ContainsAny(text, ".eE") {
		if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			return strconv.AppendInt(dst, n, 10)
		}
	}
	f, err := strconv.ParseFloat(string(text), 64)
	switch {
	case err != nil:
		return append(dst, text...) // no float has it
	case f == 0:
		return append(dst, '0')
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}

// column is a member of a row: its name as it is written, and its value.
type column struct{ name, value []byte }

// columnsOf takes apart a row as it is compared.
func columnsOf(row []byte) []column {
	c := canon{text: row}
	var all []column
	var scratch []byte
	for c.at++; c.text[c.at] != '}'; {
		if c.text[c.at] == ',' {
			c.at++
		}
		from := c.at
		scratch = c.str(scratch[:0])
		name := c.text[from:c.at]
		c.at++ // the colon
		from = c.at
		scratch = c.value(scratch[:0], nil)
		all = append(all, column{name, c.text[from:c.at]})
	}
	return all
}
