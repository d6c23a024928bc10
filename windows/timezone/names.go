package timezone

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/windows"
)

//go:embed windows_names.txt
var windowsNames string

// longestName is more than the length of any zone's name.
const longestName = 64

// Find returns the zone with an IANA name (Europe/Rome), a Windows name (W. Europe Standard
// Time) or a fixed offset from UTC (+01:00). Names are not case-sensitive.
func Find(name string) (Zone, bool) {
	if name == "" || len(name) > longestName {
		return Zone{}, false
	}
	if offset, ok := windows.ParseOffset(name); ok {
		return Zone{time.FixedZone("", int(offset/windows.Second))}, true
	}
	if e := index()[strings.ToLower(name)]; e != nil {
		return e.load(), true
	}
	return Zone{}, false
}

// Names returns all IANA and Windows names, sorted.
func Names() []string {
	var names []string
	for _, e := range index() {
		names = append(names, e.name)
	}
	slices.Sort(names)
	return names
}

// entry is a zone whose rules are parsed when a query first uses them.
type entry struct {
	name string
	load func() Zone
}

// index has the zones by their names in lower case.
var index = sync.OnceValue(func() map[string]*entry {
	zones := map[string]*entry{}
	for name, load := range releases()[Version()] {
		zones[strings.ToLower(name)] = &entry{name, load}
	}
	for line := range strings.Lines(windowsNames) {
		if name, iana, ok := strings.Cut(strings.TrimSpace(line), " = "); ok {
			zones[strings.ToLower(name)] = &entry{name, zones[strings.ToLower(iana)].load}
		}
	}
	return zones
})
