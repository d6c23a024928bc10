package importfile

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// The columns that gemello history adds to a table.
const (
	exportTime, exportArrival, exportModule = "$time", "EventEnqueuedUtcTime", "moduleId"
	exportTopic, exportOther                = "mqttTopic", "_other"
	exportText, exportBinary                = "body", "bodyBase64"
)

// The usual names of columns, in the form of [plainName].
const (
	dateNames  = "date datum fecha"
	clockNames = "time zeit uhrzeit heure hora ora tijd"
	timeNames  = dateNames + " " + clockNames + " timestamp ts datetime measured measuredat createdat recordedat receivedat eventtime lastchanged " +
		"epoch unixtime zeitstempel zeitpunkt eventenqueued"
	deviceNames = "device devicename"
	// These names are taken for the device only if nothing else names the device.
	weakDeviceNames = "sensor sensorid deveui serial serialnumber entityid gerät"
	// envelopeNames are the members of a message in JSON lines, and the columns of the history's own files.
	envelopeNames = "time measured body encoding compression decompressed module properties readings voided corrected decoded device deviceid partition offset"
)

func among(names, name string) bool {
	return name != "" && strings.Contains(" "+names+" ", " "+name+" ")
}

// plainName returns the letters and digits of a name in lower case, without a remark such as "(UTC)".
func plainName(name string) string {
	if at := strings.IndexAny(name, "(["); at > 0 {
		name = name[:at]
	}
	name = strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
	return strings.TrimSuffix(strings.TrimSuffix(name, "utctime"), "utc")
}

func isTimeColumn(name string, o *Options) bool {
	if o.TimeColumn != "" {
		return strings.HasPrefix(strings.ToLower(o.TimeColumn)+",", strings.ToLower(name)+",")
	}
	return among(timeNames, plainName(name))
}

// layout says which columns of a file are not fields. An empty name means that there is no such column.
type layout struct {
	device, module string
	time           string
	clock          string // the time of day, if time has only the date
	alone          bool   // the user has said that no column has the time of day
	fallback       string // the time of the rows that have none
	utc            bool   // the name of the time column says that its times are in UTC
	exported       bool   // gemello history wrote the table
	envelope       bool   // the fields are in the column body
}

func findLayout(columns []string, o *Options) (l *layout, err error) {
	named := func(names string) []string {
		return slices.DeleteFunc(slices.Clone(columns), func(c string) bool { return !among(names, plainName(c)) })
	}
	l = &layout{exported: slices.Contains(columns, exportArrival)}
	l.envelope = slices.Contains(columns, "body") && slices.Contains(columns, "time") && len(named(envelopeNames)) == len(columns)
	times, dates, clocks := named(timeNames), named(dateNames), named(clockNames)
	switch {
	case o.TimeColumn != "":
		if err = l.chooseTime(columns, o.TimeColumn); err != nil {
			return nil, err
		}
		if !l.knowsClock() && slices.Equal(dates, []string{l.time}) && len(clocks) == 1 {
			l.clock = clocks[0]
		}
	case l.exported:
		l.time, l.fallback = exportTime, exportArrival
	case l.envelope && o.Raw: // the driver finds the time of measurement again
		l.time = "time"
	case l.envelope:
		l.time, l.fallback = "measured", "time"
	case len(times) == 1:
		l.time = times[0]
	case len(times) == 2 && len(dates) == 1 && len(clocks) == 1:
		l.time, l.clock = dates[0], clocks[0]
	case len(times) == 0:
		return nil, fmt.Errorf("none of the columns %s is called time, timestamp or date; name the column of the time with --time-column", list(columns))
	default:
		return nil, fmt.Errorf("each of the columns %s could be the time; choose one with --time-column", list(times))
	}
	words := strings.FieldsFunc(strings.ToLower(l.time+" "+l.clock), func(r rune) bool { return strings.ContainsRune(" _()[]", r) })
	l.utc = slices.Contains(words, "utc") && !strings.ContainsAny(l.time+l.clock, "+-\u2212")
	if l.exported {
		l.module = exportModule
	} else if l.envelope {
		l.module = "module"
	}
	if o.DeviceColumn != "" {
		l.device, err = findColumn(columns, o.DeviceColumn, "--device-column")
		return l, err
	}
	devices := named("deviceid")
	if len(devices) == 0 {
		devices = named(deviceNames)
	}
	if len(devices) == 0 && o.Device == "" {
		devices = named(weakDeviceNames)
	}
	switch {
	case l.exported && slices.Contains(devices, "deviceId"): // the others are fields of the body
		l.device = "deviceId"
	case len(devices) > 1:
		return nil, fmt.Errorf("each of the columns %s could be the device; choose one with --device-column", list(devices))
	case len(devices) == 1:
		l.device = devices[0]
	case o.Device == "":
		return nil, fmt.Errorf("none of the columns %s is called device or deviceId; name the column with --device-column, or the device of all readings with --device", list(columns))
	}
	return l, nil
}

// knowsClock reports whether the time of day has a column, or is known to have none.
func (l *layout) knowsClock() bool { return l.clock != "" || l.alone }

// chooseTime sets the columns that [Options.TimeColumn] names. A name may itself contain a comma.
func (l *layout) chooseTime(columns []string, names string) (err error) {
	const flag = "--time-column"
	l.time, err = findColumn(columns, names, flag)
	if err == nil {
		return nil
	}

	for i, r := range names {
		if r != ',' {
			continue
		}
		date, dateErr := findColumn(columns, names[:i], flag)
		clock, clockErr := findColumn(columns, strings.TrimSpace(names[i+1:]), flag)
		alone := i == len(names)-1
		if dateErr == nil && (clockErr == nil || alone) {
			l.time, l.clock, l.alone = date, clock, alone
			return nil
		}
	}
	return err
}

func findColumn(columns []string, name, flag string) (string, error) {
	i := slices.IndexFunc(columns, func(c string) bool { return strings.EqualFold(c, name) })
	if i < 0 {
		return "", fmt.Errorf("%s is %.60q, but the columns are %s", flag, name, list(columns))
	}
	return columns[i], nil
}

// list quotes the first names.
func list(names []string) string {
	const most = 8
	var quoted []string
	for _, name := range names[:min(len(names), most)] {
		quoted = append(quoted, fmt.Sprintf("%.40q", name))
	}
	if len(names) > most {
		quoted = append(quoted, "…")
	}
	return strings.Join(quoted, ", ")
}

// isField reports whether a column belongs to the body.
func (l *layout) isField(name string) bool {
	special := name == l.device || name == l.module || name == l.time || name == l.clock || name == l.fallback
	return !l.envelope && (name == "" || !special)
}
