package timezone

import (
	"archive/zip"
	_ "embed"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/windows"
)

var (
	//go:embed zoneinfo.zip
	database string
	//go:embed windows_names.txt
	windowsNames string
)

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

// index has the zones by their names in lower case. An error in the embedded files is a fault of
// the build, which the tests detect by loading every zone.
var index = sync.OnceValue(func() map[string]*entry {
	archive := must(zip.NewReader(strings.NewReader(database), int64(len(database))))
	zones := make(map[string]*entry, len(archive.File))
	for _, file := range archive.File {
		zones[strings.ToLower(file.Name)] = &entry{file.Name, sync.OnceValue(func() Zone {
			rules := must(io.ReadAll(must(file.Open())))
			return Zone{must(time.LoadLocationFromTZData(file.Name, rules))}
		})}
	}
	for line := range strings.Lines(windowsNames) {
		if name, iana, ok := strings.Cut(strings.TrimSpace(line), " = "); ok {
			zones[strings.ToLower(name)] = &entry{name, zones[strings.ToLower(iana)].load}
		}
	}
	return zones
})

func must[T any](v T, err error) T {
	if err != nil {
		panic("timezone: cannot read the embedded time zone database: " + err.Error())
	}
	return v
}
