package jsontext

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
)

// Most of a window's row is short numbers. The functions in this file write up to eight digits
// at once, without a loop whose length the processor would have to guess.

// digitsLimit is the lowest number that has more than eight digits.
const digitsLimit = 1e8

// zeroDigits turns eight digits into their characters.
const zeroDigits = 0x3030303030303030

// digitsOf returns the digits of a number below digitsLimit, one in each byte, with the first
// digit in the lowest byte. Each step splits all groups of digits in half with one multiplication.
func digitsOf(n uint32) uint64 {
	fours := uint64(n/10000) | uint64(n%10000)<<32
	hundreds := fours * 10486 >> 20 & 0x7f_0000007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x000f_000f_000f_000f
	return tens | (twos-10*tens)<<8
}

// leadingZeros counts the zeros that eight digits begin with, but not the last digit.
func leadingZeros(digits uint64) int { return bits.TrailingZeros64(digits|1<<56) / 8 }

// appendInt appends an integer in decimal.
func appendInt(dst []byte, n int64) []byte {
	if uint64(n) >= digitsLimit {
		return strconv.AppendInt(dst, n, 10)
	}
	digits := digitsOf(uint32(n))
	zeros := leadingZeros(digits)
	dst = binary.LittleEndian.AppendUint64(dst, (digits|zeroDigits)>>(8*zeros&63))
	return dst[:len(dst)-zeros]
}

// AppendFloat writes the shortest form that reads back the same. JSON has no NaN and no infinity:
// they are null. -0.0 is 0 (semantics 6.5).
//
// Readings of sensors have a few decimals, so AppendFloat first tries whether the float is a whole
// number of millionths. Up to 15 digits, no two decimals share a float, so that decimal is
// the shortest form. The division of two exact integers rounds as reading the decimal does.
func AppendFloat(dst []byte, f float64) []byte {
	abs := math.Abs(f)
	if !(abs < digitsLimit) {
		return appendAnyFloat(dst, f)
	}
	millionths := int64(abs*1e6 + 0.5)
	if float64(millionths)/1e6 != abs {
		return appendAnyFloat(dst, f)
	}
	if f < 0 {
		dst = append(dst, '-')
	}
	n := uint64(millionths) / 1e6
	whole := digitsOf(uint32(n))
	fraction := digitsOf(uint32(uint64(millionths)-n*1e6)) >> 8 // a zero in place of the point, and six digits
	zeros := leadingZeros(whole)
	dst = binary.LittleEndian.AppendUint64(dst, (whole|zeroDigits)>>(8*zeros&63))
	point := len(dst) - zeros
	dst = binary.LittleEndian.AppendUint64(dst[:point], fraction|zeroDigits&^0xff|'.')
	return dst[:point+(bits.Len64(fraction)+7)>>3] // without trailing zeros
}

// appendAnyFloat is AppendFloat without the shortcut.
func appendAnyFloat(dst []byte, f float64) []byte {
	switch abs := math.Abs(f); {
	case abs < 1e15 && float64(int64(f)) == f:
		return strconv.AppendInt(dst, int64(f), 10)
	case !(abs <= math.MaxFloat64):
		return append(dst, "null"...)
	case abs < 1e-6 || abs >= 1e21:
		return strconv.AppendFloat(dst, f, 'e', -1, 64)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}
