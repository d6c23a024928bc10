package analytic

import (
	"math"
	"math/big"
	"math/bits"

	"github.com/gemello/gemello/windows"
)

// exact is the number mantissa * 2^exponent. It holds any sum or product of bigints and floats
// without rounding.
//
// A running total adds each value when it comes and subtracts it when it expires. With floats, the
// rounding errors of expired values would stay in the total forever: one reading of 1e20 would ruin
// all later averages, and a rebuilt store would give other rows than the lost one.
type exact struct {
	mantissa big.Int
	exponent int
}

// set makes x a bigint or a finite float.
func (x *exact) set(v *windows.Value) {
	if v.Kind() == windows.Bigint {
		x.mantissa.SetInt64(v.Bigint())
		x.exponent = 0
		return
	}
	fraction, exponent := math.Frexp(v.Float())
	mantissa := int64(fraction * (1 << 53))
	zeros := bits.TrailingZeros64(uint64(mantissa)) % 64
	x.mantissa.SetInt64(mantissa >> zeros)
	x.exponent = exponent - 53 + zeros
}

// add adds y to x, or subtracts y if sign is negative. It changes the form of y, but not its value.
func (x *exact) add(y *exact, sign int) {
	if y.mantissa.Sign() == 0 {
		return
	}
	if x.mantissa.Sign() == 0 {
		x.exponent = y.exponent
	}
	x.lower(y.exponent)
	y.lower(x.exponent)
	if sign < 0 {
		x.mantissa.Sub(&x.mantissa, &y.mantissa)
	} else {
		x.mantissa.Add(&x.mantissa, &y.mantissa)
	}
	// After a tiny value has expired, the total must not stay long.
	if zeros := x.mantissa.TrailingZeroBits(); zeros > 64 {
		x.mantissa.Rsh(&x.mantissa, zeros)
		x.exponent += int(zeros)
	}
}

// lower makes the exponent at most the given one.
func (x *exact) lower(exponent int) {
	if x.exponent > exponent {
		x.mantissa.Lsh(&x.mantissa, uint(x.exponent-exponent))
		x.exponent = exponent
	}
}

// multiply makes x the product of a and b.
func (x *exact) multiply(a, b *exact) {
	x.mantissa.Mul(&a.mantissa, &b.mantissa)
	x.exponent = a.exponent + b.exponent
}

// bigint returns x, which must be a whole number, and reports whether it fits.
func (x *exact) bigint() (int64, bool) {
	x.lower(0)
	if x.exponent < 0 {
		x.mantissa.Rsh(&x.mantissa, uint(-x.exponent))
		x.exponent = 0
	}
	return x.mantissa.Int64(), x.mantissa.IsInt64()
}

// over returns x divided by a positive number, rounded once. The result is infinite if it is too
// large for a float.
func (x *exact) over(divisor *big.Int, s *scratch) float64 {
	if x.mantissa.Sign() == 0 {
		return 0
	}
	// Scale the dividend so that the quotient has 63 or 64 bits.
	shift := 63 + divisor.BitLen() - x.mantissa.BitLen()
	inexact := false
	if s.dividend.Abs(&x.mantissa); shift >= 0 {
		s.dividend.Lsh(&s.dividend, uint(shift))
	} else {
		inexact = s.dividend.TrailingZeroBits() < uint(-shift)
		s.dividend.Rsh(&s.dividend, uint(-shift))
	}
	s.quotient.QuoRem(&s.dividend, divisor, &s.remainder)
	top := s.quotient.Uint64()
	if inexact || s.remainder.Sign() != 0 {
		top |= 1 // This bit is below the 53 that are kept, so it only breaks ties.
	}
	return math.Ldexp(float64(x.mantissa.Sign())*float64(top), x.exponent-shift)
}

// scratch has the temporary numbers of a stage, so that a row allocates none.
type scratch struct {
	a, b, c                                exact
	divisor, dividend, quotient, remainder big.Int
}
