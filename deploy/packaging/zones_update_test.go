package main

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
)

var embeddedZonesFile = filepath.Join("..", "..", zonesFile)

func mustReadZones(t *testing.T, file string) zoneDatabase {
	t.Helper()
	d, err := readZoneDatabase(file)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func compiledZones(version string, zones zoneFiles) fstest.MapFS {
	dir := fstest.MapFS{"localtime": {Data: []byte("not a zone of IANA")}}
	source := "# version " + version + "\n"
	for name, data := range zones {
		source += "Z " + name + " 0 - UTC\n"
		dir[name] = &fstest.MapFile{Data: data}
	}

	dir["tzdata.zi"] = &fstest.MapFile{Data: []byte(source)}
	return dir
}

func TestUpdatesKeepTheZonesThatDifferFromEachEarlierVersion(t *testing.T) {
	embedded := mustReadZones(t, embeddedZonesFile)
	zones := embedded.versions[embedded.version]
	rome, tokyo, lima := zones["Europe/Rome"], zones["Asia/Tokyo"], zones["America/Lima"]

	file := filepath.Join(t.TempDir(), "zoneinfo.zip")
	first, err := zoneDatabase{"2030a", map[string]zoneFiles{"2030a": {"A": rome, "B": rome}}}.encode()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, first, 0o600); err != nil {
		t.Fatal(err)
	}

	for _, step := range []struct {
		version string
		zones   zoneFiles
		earlier map[string]zoneFiles
	}{
		// Nothing differs.
		{"2030b", zoneFiles{"A": rome, "B": rome}, map[string]zoneFiles{"2030a": {}}},
		// A changes, also for the version that had no difference.
		{"2030c", zoneFiles{"A": tokyo, "B": rome}, map[string]zoneFiles{"2030a": {"A": rome}, "2030b": {"A": rome}}},
		// The change of A is taken back, B changes, and C is new.
		{"2031a", zoneFiles{"A": rome, "B": lima, "C": lima}, map[string]zoneFiles{"2030a": {"B": rome}, "2030b": {"B": rome}, "2030c": {"A": tokyo, "B": rome}}},
	} {
		if err := updateZones(file, compiledZones(step.version, step.zones)); err != nil {
			t.Fatal(err)
		}

		want := zoneDatabase{step.version, step.earlier}
		want.versions[step.version] = step.zones
		if !reflect.DeepEqual(mustReadZones(t, file), want) {
			t.Fatalf("the database has other zones after the update to %s", step.version)
		}
	}

	complete := zoneFiles{"A": rome, "B": rome, "C": rome}
	for want, dir := range map[string]fstest.MapFS{
		"lack the zone B":            compiledZones("2031b", zoneFiles{"A": rome, "C": rome}),
		"cannot read the new zone C": compiledZones("2031b", zoneFiles{"A": rome, "B": rome, "C": []byte("text")}),
		"2030z is not later":         compiledZones("2030z", complete),
		"not a release":              compiledZones("2031b-dirty", complete),
		"tzdata.zi":                  {},
	} {
		if err := updateZones(file, dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the update gives %v, want %q", err, want)
		}
	}
}

func TestTheEmbeddedZonesAreReproducible(t *testing.T) {
	want, err := os.ReadFile(embeddedZonesFile)
	if err != nil {
		t.Fatal(err)
	}

	got, err := mustReadZones(t, embeddedZonesFile).encode()
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is not what -update-zones writes (%v)", zonesFile, err)
	}
}
