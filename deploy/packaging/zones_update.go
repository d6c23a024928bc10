package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// zonesFile is the embedded time zone database. The documentation of its package describes it.
const zonesFile = "windows/timezone/zoneinfo.zip"

// zoneFiles are compiled zones by their names.
type zoneFiles map[string][]byte

// zoneDatabase has all zones of its present version, and those zones of earlier versions that differ.
type zoneDatabase struct {
	version  string
	versions map[string]zoneFiles
}

// updateZones gives the database in a file the rules of a directory of compiled zones.
func updateZones(file string, compiled fs.FS) error {
	old, err := readZoneDatabase(file)
	if err != nil {
		return fmt.Errorf("cannot read %s: %w; start this at the top of the source", file, err)
	}

	version, zones, err := readCompiledZones(compiled)
	if err != nil {
		return fmt.Errorf("cannot read the new zones: %w; name a directory with compiled zones and their tzdata.zi", err)
	}

	updated, err := old.replacedBy(version, zones)
	if err != nil {
		return err
	}

	data, err := updated.encode()
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o644)
}

// readCompiledZones takes the version and the names from tzdata.zi. So it leaves out files such as
// localtime, which systems add.
func readCompiledZones(dir fs.FS) (version string, zones zoneFiles, err error) {
	source, err := fs.ReadFile(dir, "tzdata.zi")
	if err != nil {
		return "", nil, err
	}

	zones = zoneFiles{}
	for line := range strings.Lines(string(source)) {
		words := strings.Fields(line)
		switch {
		case len(words) < 3:
			continue
		case words[0] == "#" && words[1] == "version":
			version = words[2]
		case words[0] == "Z": // a zone
			zones[words[1]], err = fs.ReadFile(dir, words[1])
		case words[0] == "L": // another name of a zone
			zones[words[2]], err = fs.ReadFile(dir, words[2])
		}
		if err != nil {
			return "", nil, err
		}
	}

	if !zoneVersion.MatchString(version) {
		return "", nil, fmt.Errorf("tzdata.zi has the version %q, which is not a release such as 2026a", version)
	}
	return version, zones, nil
}

func readZoneDatabase(file string) (zoneDatabase, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return zoneDatabase{}, err
	}
	defer archive.Close()

	d := zoneDatabase{version: archive.Comment, versions: map[string]zoneFiles{}}
	for _, f := range archive.File {
		version, name, _ := strings.Cut(f.Name, "/")
		if d.versions[version] == nil {
			d.versions[version] = zoneFiles{}
		}
		if name == "" { // the folder itself
			continue
		}

		d.versions[version][name], err = fs.ReadFile(archive, f.Name)
		if err != nil {
			return zoneDatabase{}, err
		}
	}
	return d, nil
}

// replacedBy returns the database that has a later version as its present one.
func (d zoneDatabase) replacedBy(version string, zones zoneFiles) (zoneDatabase, error) {
	if version <= d.version {
		return zoneDatabase{}, fmt.Errorf("the time zone rules have version %s already, and %s is not later; get IANA's newest release", d.version, version)
	}

	updated := zoneDatabase{version: version, versions: map[string]zoneFiles{version: zones}}
	for earlier, differing := range d.versions {
		all := maps.Clone(d.versions[d.version])
		maps.Copy(all, differing)

		kept, err := all.differingFrom(zones)
		if err != nil {
			return zoneDatabase{}, err
		}
		updated.versions[earlier] = kept
	}
	return updated, nil
}

// differingFrom returns the zones whose offsets since 1970 are not those of the newer zones.
func (z zoneFiles) differingFrom(newer zoneFiles) (zoneFiles, error) {
	differing := zoneFiles{}
	for _, name := range slices.Sorted(maps.Keys(z)) {
		if newer[name] == nil {
			return nil, fmt.Errorf("the new rules lack the zone %s, which stored queries may use; compile them with IANA's file backward", name)
		}

		before, err := timezone.Parse(name, z[name])
		if err != nil {
			return nil, fmt.Errorf("cannot read the earlier zone %s: %w", name, err)
		}
		after, err := timezone.Parse(name, newer[name])
		if err != nil {
			return nil, fmt.Errorf("cannot read the new zone %s: %w", name, err)
		}

		if _, differs := after.FirstDifference(before, windows.TickOf(time.Unix(0, 0))); differs {
			differing[name] = z[name]
		}
	}
	return differing, nil
}

// encode writes no times and does not compress, so every version of Go gives the same bytes.
func (d zoneDatabase) encode() ([]byte, error) {
	files := map[string][]byte{}
	for version, zones := range d.versions {
		files[version+"/"] = nil // a version stays known even if none of its zones differs yet
		for name, data := range zones {
			files[version+"/"+name] = data
		}
	}

	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		data := files[name]
		size := uint64(len(data))
		w, err := archive.CreateRaw(&zip.FileHeader{Name: name, CRC32: crc32.ChecksumIEEE(data), CompressedSize64: size, UncompressedSize64: size})
		if err != nil {
			return nil, err
		}
		if _, err := w.Write(data); err != nil {
			return nil, err
		}
	}

	if err := archive.SetComment(d.version); err != nil {
		return nil, err
	}
	err := archive.Close()
	return out.Bytes(), err
}
