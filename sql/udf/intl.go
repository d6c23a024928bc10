package udf

import (
	_ "embed"
	"unsafe"

	"modernc.org/libc"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

//go:embed intl.js
var intlScript string

// provideIntl gives the code the time zones that SQL has. Their rules are part of the binary, so all
// nodes agree.
func (m *machine) provideIntl() {
	m.invoke(m.runBuiltIn(intlScript), undefined, m.native("zoneOffset", 2, zoneOffset))
}

// zoneOffset takes the name of a zone and a time. It returns by how many milliseconds the zone is ahead
// of UTC at that time, or undefined if there is no such zone.
func zoneOffset(_ *libc.TLS, context uintptr, _ value, _ int32, argv uintptr) value {
	m, args := machineOf(context), unsafe.Slice(at[value](argv), 2)
	name, _ := m.toString(args[0], maxMessage)
	zone, found := timezone.Find(name)
	ms, finite := finiteNumber(args[1])
	if !found || !finite {
		return undefined
	}
	t := windows.TickOfMillis(min(max(int64(ms), windows.MinTick.Millis()), windows.MaxTick.Millis()))
	return number(float64((zone.Local(t) - t) / windows.Millisecond))
}
