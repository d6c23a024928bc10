package sql

import (
	"encoding/binary"
	"math/bits"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// maxPadded is a power of two. Only payloads that are shorter get a padded copy.
const maxPadded = 4096

// padded is a copy of a payload, followed by at least eight zero bytes. A zero byte ends every head,
// string and number, so the code that reads the copy never has to look for the payload's end.
type padded [maxPadded + 8]byte

func (p *padded) set(payload []byte) {
	binary.LittleEndian.PutUint64(p[copy(p[:], payload):], 0)
}

// word returns the eight bytes from i on. The mask lets the compiler omit the bounds check.
func (p *padded) word(i int) uint64 {
	i &= maxPadded - 1
	return binary.LittleEndian.Uint64(p[i : i+8])
}

func (p *padded) at(i int) byte { return p[i&(maxPadded-1)] }

// simpleMembers reads the members from i on for as long as they are simple, which most members of
// most payloads are. It returns the place after the last simple member and the head of that member.
//
// A member is simple if the shape expects its head, it has not occurred in this object before, and
// its value is a plain string or a number of at most 18 characters without an exponent. All other
// members, and all faults, are left to Scanner.object, so this function changes no result. It is
// faster because it rarely makes a call, and therefore keeps its variables in registers.
func (s *Scanner) simpleMembers(i int, prev *head) (int, *head) {
	text := &s.padded
	for {
		w0, w1 := text.word(i), text.word(i+8)
		h := prev.next[0]
		if !h.begins(w0, w1) {
			if h = prev.next[1]; !h.begins(w0, w1) {
				return i, prev
			}
		}
		if !h.simple || len(h.text) > 16 && !h.goesOn(text.word(i+16), text.word(i+24)) {
			return i, prev
		}
		at := i + len(h.text)
		first := text.at(at)
		if first == '"' {
			at++
			end := at
			m := jsontext.NotPlain(text.word(end))
			if m == 0 {
				end += 8
				m = jsontext.NotPlain(text.word(end))
			}
			if m != 0 {
				end += bits.TrailingZeros64(m) >> 3
			} else {
				end += 8 + jsontext.PlainPrefix(text[end+8:])
			}
			if text.at(end) != '"' {
				return i, prev
			}
			if c := h.node; c != nil {
				if c.match != unseen {
					return i, prev
				}
				c.match, s.values[c.slot] = h.match, windows.StringOf(aliasString(s.json.Data[at:end]))
			}
			i, prev = end+1, h
			continue
		}

		if first == '-' {
			at++
		}
		point := text.digitsEnd(at)
		if point == at || text.at(at) == '0' && point > at+1 {
			return i, prev
		}
		end := point
		if text.at(point) == '.' {
			if end = text.digitsEnd(point + 1); end == point+1 {
				return i, prev
			}
		}
		if text.at(end)|0x20 == 'e' {
			return i, prev
		}
		if c := h.node; c != nil {
			if c.match != unseen || end-at > 18 {
				return i, prev
			}
			var m uint64
			for ; point-at > 8; at += 8 {
				m = m*1e8 + jsontext.ValueOfDigits(text.word(at), 8)
			}
			m = m*jsontext.Pow10Int[point-at] + jsontext.ValueOfDigits(text.word(at), point-at)
			if end == point {
				if first == '-' {
					m = -m
				}
				s.values[c.slot] = windows.BigintOf(int64(m))
			} else {
				var f float64
				for at = point + 1; end-at > 8; at += 8 {
					m = m*1e8 + jsontext.ValueOfDigits(text.word(at), 8)
				}
				if m = m*jsontext.Pow10Int[end-at] + jsontext.ValueOfDigits(text.word(at), end-at); m < 1<<53 {
					f = float64(int64(m)) / jsontext.Pow10[end-point-1]
				} else {
					f = jsontext.Quotient(m, jsontext.Pow10Int[end-point-1])
				}
				if first == '-' {
					f = -f
				}
				s.values[c.slot] = windows.FloatOf(f)
			}
			c.match = h.match
		}
		i, prev = end, h
	}
}

// digitsEnd returns the place after the digits from i on.
func (p *padded) digitsEnd(i int) int {
	for ; ; i += 8 {
		if m := jsontext.NotDigit(p.word(i)); m != 0 {
			return i + bits.TrailingZeros64(m)>>3
		}
	}
}
