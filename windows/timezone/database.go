package timezone

import (
	"archive/zip"
	_ "embed"
	"io"
	"strings"
	"sync"
)

//go:embed zoneinfo.zip
var database string

var archive = sync.OnceValue(func() *zip.Reader {
	return must(zip.NewReader(strings.NewReader(database), int64(len(database))))
})

// Version returns the version of IANA's rules that the zones have, such as "2026f". Later versions
// sort after earlier ones.
func Version() string { return archive().Comment }

// release has the zones of one version by their IANA names. Each is parsed when it is first used.
type release map[string]func() Zone

// releases has the folders of the database by their versions.
var releases = sync.OnceValue(func() map[string]release {
	all := map[string]release{}
	for _, file := range archive().File {
		version, name, _ := strings.Cut(file.Name, "/")
		if all[version] == nil {
			all[version] = release{}
		}
		if name == "" { // the folder itself
			continue
		}

		all[version][name] = sync.OnceValue(func() Zone {
			return must(Parse(name, must(io.ReadAll(must(file.Open())))))
		})
	}
	return all
})

// must panics, because an error in the embedded files is a fault of the build. The tests detect it by
// loading every zone.
func must[T any](v T, err error) T {
	if err != nil {
		panic("timezone: cannot read the embedded time zone database: " + err.Error())
	}
	return v
}
