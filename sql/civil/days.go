package civil

import "github.com/gemello/gemello/windows"

// FromDays is the inverse of windows.DaysFromCivil.
func FromDays(days int64) (year, month, day int64) {
	days += 719468
	era := FloorDiv(days, 146097)
	doe := days - era*146097
	yoe := (doe - doe/1460 + doe/36524 - doe/146096) / 365
	doy := doe - (365*yoe + yoe/4 - yoe/100)
	mp := (5*doy + 2) / 153
	day = doy - (153*mp+2)/5 + 1
	month = mp + 3
	if month > 12 {
		month -= 12
	}
	year = yoe + era*400
	if month <= 2 {
		year++
	}
	return year, month, day
}

// FloorDiv divides by a positive number and rounds down, as times before 1970 need.
func FloorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// SplitDay splits an instant into its day since 1970 and the ticks within it.
func SplitDay(t windows.Tick) (days int64, within windows.Tick) {
	days = FloorDiv(int64(t), int64(windows.Day))
	return days, t - windows.Tick(days)*windows.Day
}

// AppendDatetime writes ISO-8601 UTC with seven fractional digits and Z.
func AppendDatetime(dst []byte, t windows.Tick) []byte {
	days, within := SplitDay(t)
	year, month, day := FromDays(days)
	dst = appendPadded(dst, year, 4)
	dst = append(dst, '-')
	dst = appendPadded(dst, month, 2)
	dst = append(dst, '-')
	dst = appendPadded(dst, day, 2)
	dst = append(dst, 'T')
	dst = appendPadded(dst, int64(within/windows.Hour), 2)
	dst = append(dst, ':')
	dst = appendPadded(dst, int64(within/windows.Minute%60), 2)
	dst = append(dst, ':')
	dst = appendPadded(dst, int64(within/windows.Second%60), 2)
	dst = append(dst, '.')
	dst = appendPadded(dst, int64(within%windows.Second), 7)
	return append(dst, 'Z')
}

func appendPadded(dst []byte, n int64, width int) []byte {
	var b [20]byte
	i := len(b)
	for ; n > 0 || len(b)-i < width; n /= 10 {
		i--
		b[i] = byte('0' + n%10)
	}
	return append(dst, b[i:]...)
}
