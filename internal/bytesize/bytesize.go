package bytesize

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// ErrText says what Parse reads.
var ErrText = errors.New("a size such as 64MiB or 10GiB, or a number of bytes")

// units go from the largest to the smallest; Format takes the first that divides.
var units = [...]struct {
	suffix string
	bytes  int64
}{{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}

// Format writes what Parse reads.
func Format(size int64) string {
	for _, u := range units {
		if size != 0 && size%u.bytes == 0 && u.bytes > 1 {
			return strconv.FormatInt(size/u.bytes, 10) + u.suffix
		}
	}
	return strconv.FormatInt(size, 10)
}

// Parse reads a whole number with an optional binary unit.
func Parse(text string) (int64, error) {
	unit := int64(1)
	for _, u := range units {
		if rest, ok := strings.CutSuffix(text, u.suffix); ok {
			text, unit = strings.TrimSpace(rest), u.bytes
			break
		}
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || n > math.MaxInt64/unit {
		return 0, ErrText
	}
	return n * unit, nil
}
