package payload

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows/remark"
)

// maxDecimalBytes has room for 1,000 digits, the greatest precision that PostgreSQL can declare. The
// time to convert a longer number would grow faster than its length.
const maxDecimalBytes = 416

// addDecimal appends the float that is nearest to a decimal number, and notes if the float has lost
// some of the number's digits. digits is a big-endian integer in two's complement, and scale is the number
// of decimal places. addDecimal returns why the value is no number, or "".
//
// A whole number that fits a bigint is appended as an integer if its schema allows no fraction, or if a
// float would round the number. Other whole numbers stay floats, or 10/4 and 10.1/4 would divide differently.
func (c *converted) addDecimal(digits []byte, scale int64, noFraction bool, field string) (problem string) {
	if len(digits) > maxDecimalBytes || scale != int64(int32(scale)) {
		return "a decimal has more than 1,000 digits, or an invalid scale"
	}
	var small int64
	for i, b := range digits[:min(len(digits), 8)] {
		if small = small<<8 | int64(b); i == 0 {
			small = int64(int8(b))
		}
	}
	if noFraction && scale == 0 && len(digits) <= 8 {
		c.text = strconv.AppendInt(c.text, small, 10)
		return ""
	}
	// A float keeps any 15 digits. Both operands are exact, so their quotient is the nearest float.
	if len(digits) <= 8 && -1e15 < small && small < 1e15 && 0 <= scale && scale <= 22 {
		c.text = appendFloatText(c.text, float64(small)/math.Pow10(int(scale)), 64)
		return ""
	}
	unscaled := new(big.Int).SetBytes(digits)
	if small < 0 {
		unscaled.Sub(unscaled, new(big.Int).Lsh(big.NewInt(1), uint(8*len(digits))))
	}
	exact := fmt.Sprintf("%de%d", unscaled, -scale)
	f, _ := strconv.ParseFloat(exact, 64) // a number beyond the range is infinite, which becomes NULL
	if n, ok := wholeDecimal(unscaled.String(), scale); ok && (noFraction || math.Abs(f) >= 1<<53) {
		c.text = strconv.AppendInt(c.text, n, 10)
		return ""
	}
	if significant(exact) != significant(strconv.FormatFloat(f, 'e', -1, 64)) {
		c.note(remark.Rounded, field)
	}
	c.text = appendFloatText(c.text, f, 64)
	return ""
}

// wholeDecimal returns the value of a decimal, if that is a bigint.
func wholeDecimal(unscaled string, scale int64) (int64, bool) {
	digits := strings.TrimRight(unscaled, "0")
	zeros := int64(len(unscaled)-len(digits)) - scale
	if zeros < 0 || zeros > 18 {
		return 0, false
	}
	n, err := strconv.ParseInt(digits+strings.Repeat("0", int(zeros)), 10, 64)
	return n, err == nil
}

// significant returns the digits of a number in scientific notation, without the zeros around them.
func significant(number string) string {
	mantissa, _, _ := strings.Cut(number, "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}
