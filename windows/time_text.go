package windows

// ParseExtendedTime reads ISO 8601 with separators: a date, or a date and a time joined by T or a
// space. Seconds and their fraction are optional, and digits beyond 100 ns are dropped. A time with
// an offset is converted to UTC, and a time without an offset is in UTC (semantics 1.5, 6.8).
func ParseExtendedTime(s string) (Tick, bool) {
	if len(s) < 10 || s[4] != '-' || s[7] != '-' {
		return 0, false
	}
	year, ok1 := digits(s[0:4])
	month, ok2 := digits(s[5:7])
	day, ok3 := digits(s[8:10])
	if !ok1 || !ok2 || !ok3 || year < 1 || month < 1 || month > 12 || day < 1 || day > DaysInMonth(year, month) {
		return 0, false
	}
	t := Tick(DaysFromCivil(year, month, day)) * Day
	if len(s) == 10 {
		return t, true
	}
	if s[10] != 'T' && s[10] != 't' && s[10] != ' ' {
		return 0, false
	}
	s = s[11:]
	if len(s) < 5 || s[2] != ':' {
		return 0, false
	}
	hour, ok1 := digits(s[0:2])
	minute, ok2 := digits(s[3:5])
	if !ok1 || !ok2 || hour > 23 || minute > 59 {
		return 0, false
	}
	t += Tick(hour)*Hour + Tick(minute)*Minute
	s = s[5:]
	if len(s) >= 3 && s[0] == ':' {
		second, ok := digits(s[1:3])
		if !ok || second > 59 {
			return 0, false
		}
		t += Tick(second) * Second
		s = s[3:]
		if len(s) > 1 && (s[0] == '.' || s[0] == ',') && isDigit(s[1]) {
			s = s[1:]
			unit := Second
			for s != "" && isDigit(s[0]) {
				unit /= 10
				t += Tick(s[0]-'0') * unit
				s = s[1:]
			}
		}
	}
	offset, ok := ParseOffset(s)
	t -= offset
	return t, ok && MinTick <= t && t <= MaxTick
}

// ParseOffset reads an offset from UTC: "", Z, ±hh, ±hhmm or ±hh:mm.
func ParseOffset(s string) (Tick, bool) {
	if s == "" || s == "Z" || s == "z" {
		return 0, true
	}
	sign := Tick(1)
	switch s[0] {
	case '-':
		sign = -1
	case '+':
	default:
		return 0, false
	}
	s = s[1:]
	minutes := "00"
	switch {
	case len(s) == 2:
	case len(s) == 4:
		s, minutes = s[:2], s[2:]
	case len(s) == 5 && s[2] == ':':
		s, minutes = s[:2], s[3:]
	default:
		return 0, false
	}
	h, ok1 := digits(s)
	m, ok2 := digits(minutes)
	if !ok1 || !ok2 || h > 14 || m > 59 {
		return 0, false
	}
	return sign * (Tick(h)*Hour + Tick(m)*Minute), true
}

func digits(s string) (int64, bool) {
	n := int64(0)
	for i := 0; i < len(s); i++ {
		if !isDigit(s[i]) {
			return 0, false
		}
		n = n*10 + int64(s[i]-'0')
	}
	return n, s != ""
}

// DaysFromCivil counts days from 1970-01-01 in the proleptic Gregorian
// calendar; month may lie outside 1 to 12 by whole years before the call only.
func DaysFromCivil(year, month, day int64) int64 {
	if month <= 2 {
		year--
		month += 12
	}
	era := int64(floorDiv(Tick(year), 400))
	yoe := year - era*400
	doy := (153*(month-3)+2)/5 + day - 1
	doe := yoe*365 + yoe/4 - yoe/100 + doy
	return era*146097 + doe - 719468
}

// DaysInMonth returns the length of a month, which counts from 1.
func DaysInMonth(year, month int64) int64 {
	switch month {
	case 4, 6, 9, 11:
		return 30
	case 2:
		if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
			return 29
		}
		return 28
	}
	return 31
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
