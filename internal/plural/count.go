package plural

import "strconv"

// Count returns a number with a noun whose plural ends in s: "1 device", "2 devices".
func Count[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.FormatInt(int64(n), 10) + " " + noun + "s"
}
