package library

import (
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// NumberText is to_char of a number. Its third argument says that the number is a double precision and no numeric.
const NumberText = "to_char of"

// floatDigits is how many digits PostgreSQL writes of a double precision.
const floatDigits = 15

// numberPattern has the groups FM, the places before and after the point, and a suffix.
var numberPattern = regexp.MustCompile(`^(FM|fm)?([09](?:[,G]?[09]){0,40})(?:[.D]([09]{1,40}))?( ?%)?$`)

func formatNumber(a []value) (value, error) {
	parts := numberPattern.FindStringSubmatch(a[1].Str())
	n, isNumber := new(big.Rat).SetString(textOf(&a[0]))
	if parts == nil || !isNumber {
		return value{}, errkind.Errorf(errkind.NotSupported, "this pattern is not supported for a number; use FM, 9, 0, commas and a point, as in 'FM9,990.00'")
	}
	compact, before, after := parts[1] != "", strings.ReplaceAll(parts[2], "G", ","), parts[3]
	text := n.FloatString(len(after))
	if f, _ := n.Float64(); a[2].Bit() {
		after = after[:min(len(after), max(floatDigits-len(n.Abs(n).FloatString(0)), 0))]
		text = strconv.FormatFloat(f, 'f', len(after), 64)
	} else if strings.Trim(text, "-0.") == "" { // a numeric has no negative zero
		text = strings.TrimPrefix(text, "-")
	}
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(text, "-"), ".")
	if places := len(before) - strings.Count(before, ","); len(whole) > places {
		whole, fraction = strings.Repeat("#", places), strings.Repeat("#", len(after))
	}
	if compact {
		fraction = fraction[:max(len(strings.TrimRight(fraction, "0")), strings.LastIndexByte(after, '0')+1)]
	}
	if whole == "0" && fraction != "" {
		whole = ""
	}
	out := placeDigits(whole, before)
	if text[0] == '-' {
		out = "-" + out
	}
	if !compact {
		out = strings.Repeat(" ", len(before)+1-len(out)) + out
	}
	if after != "" {
		out += "." + fraction
	}
	return windows.StringOf(out + parts[4]), nil
}

// placeDigits fills a pattern from the right, as long as there are digits or the pattern asks for zeros.
func placeDigits(digits, pattern string) string {
	out, i := []byte(strings.ReplaceAll(pattern, "9", "0")), len(pattern)
	for digits != "" || strings.Contains(pattern[:i], "0") {
		i--
		if out[i] != ',' && digits != "" {
			out[i], digits = digits[len(digits)-1], digits[:len(digits)-1]
		}
	}
	return string(out[i:])
}
