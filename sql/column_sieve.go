package sql

import (
	"math"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A Sieve tells that a number or a time is not among the keys of a join or a subquery. The vectors then need one
// look-up for all such values, which matters if a key is the time and no two rows are alike. The zero value has no keys.
type Sieve struct {
	bits     *[1 << sieveBits / 64]uint64
	hasOther bool // a text or a bit can equal a number
}

const sieveBits = 17

// SievedRows is implemented by the [SubqueryRows] that have sieves.
type SievedRows interface {
	// Sieves returns those of the first arguments of Find. Of args, only the constants are set.
	Sieves(args []windows.Value) []Sieve
}

func sieveBit(x float64) uint64 {
	word := math.Float64bits(x + 0) // -0 equals 0
	return windows.HashWord(word) >> (64 - sieveBits)
}

// Add adds a key.
func (s *Sieve) Add(v *windows.Value) {
	x := v.Float()
	switch v.Kind() {
	case windows.Bigint, windows.Datetime:
		x = float64(v.Bigint())
	case windows.Float:
	default:
		s.hasOther = s.hasOther || !v.IsNull()
		return
	}
	if s.bits == nil {
		s.bits = new([1 << sieveBits / 64]uint64)
	}
	bit := sieveBit(x)
	s.bits[bit>>6] |= 1 << (bit & 63)
}

// Lacks reports whether no key equals a number, or a time in ticks. It may return false for such a value too.
func (s *Sieve) Lacks(x float64) bool {
	bit := sieveBit(x)
	return !s.hasOther && (s.bits == nil || s.bits[bit>>6]>>(bit&63)&1 == 0)
}

// Sieves returns the sieves of the first operands of a formula that looks up rows, and nil for any other formula.
func (p *Probe) Sieves(f *Formula, operands []windows.Value) []Sieve {
	if call, ok := f.syntax.(*syntax.Call); ok && call.Planned > 0 {
		if rows, ok := p.env.Subqueries[call.Planned-1].(SievedRows); ok {
			return rows.Sieves(operands)
		}
	}
	return nil
}
