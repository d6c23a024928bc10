//go:build unix

package crashes_test

import (
	"compress/gzip"
	"encoding/json"
	"hash/fnv"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
)

// fileKinds divides the files of a data directory. The first pattern that matches gives the kind, and any other file is
// a kind by itself, so a new kind of file is tested without a change here.
var fileKinds = []struct {
	name    string
	pattern *regexp.Regexp
}{
	{"log table", regexp.MustCompile(`^log/.*\.sst$`)},
	{"log blob", regexp.MustCompile(`^log/.*\.blob$`)},
	{"log write-ahead file", regexp.MustCompile(`^log/.*\.log$`)},
	{"log manifest", regexp.MustCompile(`^log/.*MANIFEST`)},
	{"log options", regexp.MustCompile(`^log/.*OPTIONS`)},
	{"store table", regexp.MustCompile(`^cores/.*\.(sst|blob)$`)},
	{"store write-ahead file", regexp.MustCompile(`^cores/.*\.log$`)},
	{"store manifest", regexp.MustCompile(`^cores/.*MANIFEST`)},
	{"store options", regexp.MustCompile(`^cores/.*OPTIONS`)},
	{"readings", regexp.MustCompile(`^history/devices/.*\.parquet$`)},
	{"readings manifest", regexp.MustCompile(`^history/devices/_manifests/`)},
	{"results", regexp.MustCompile(`^history/topics/.*\.parquet$`)},
	{"results manifest", regexp.MustCompile(`^history/topics/.*/_manifests/`)},
	{"upload properties", regexp.MustCompile(`^files/\.gemello/`)},
	{"upload", regexp.MustCompile(`^files/`)},
	{"sink file", regexp.MustCompile(`^archive/`)},
	{"CA key", regexp.MustCompile(`^pki/ca.*\.key$`)},
	{"server certificate or key", regexp.MustCompile(`^pki/server`)},
}

func kindOf(file string) string {
	for _, kind := range fileKinds {
		if kind.pattern.MatchString(file) {
			return kind.name
		}
	}
	return strings.ReplaceAll(file, "/", " ")
}

func TestOneWrongBitInAnyFileEndsWithTheSameValues(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	original := newDamageableHub(t)

	t.Run("data", func(t *testing.T) {
		forEachKind(t, dataFiles(t, original.path("data")), func(t *testing.T, file target, random *rand.Rand) {
			o := original.copyFor(t)
			o.damaged = file.name
			flipBit(t, o.path("data", file.path), random)

			o.recover()
			o.backUp()
			o.restoreNewest()
			o.recover()
		})
	})

	t.Run("backup", func(t *testing.T) {
		forEachKind(t, backupFiles(t, original.path("backups")), func(t *testing.T, file target, random *rand.Rand) {
			o := original.copyFor(t)
			flipBit(t, o.path("backups", file.path), random)

			// Only the bits of a list's gzip header, and of the owner's name, have no checksum.
			ok, said := o.shell("gemello backup verify backups")
			if ok && file.name != file.path {
				t.Fatalf("the damaged backup is called intact:\n%s", said)
			}
			o.checkRestoreAround(file.name)

			// The hub still has the file, so the location can be mended.
			o.mustStart()
			o.follow(said)
			o.backUp()
			o.restoreNewest()
			o.recover()
		})
	})
}

// target is a file to damage. An object of a backup has the name of the file whose content it is.
type target struct{ name, path string }

// forEachKind runs a subtest for a random file of each kind. With SOAK=1, it tries more seeds.
func forEachKind(t *testing.T, kinds map[string][]target, test func(*testing.T, target, *rand.Rand)) {
	for _, kind := range []string{"log table", "readings", "readings manifest", "upload", "sink file", "CA key"} {
		if len(kinds[kind]) == 0 {
			t.Fatalf("the hub has no file of the kind %q", kind)
		}
	}

	seeds := uint64(1)
	if soak.On() {
		seeds = 10
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		for seed := range seeds {
			t.Run(kind+"/"+strconv.FormatUint(seed, 10), func(t *testing.T) {
				t.Parallel()
				hash := fnv.New64()
				hash.Write([]byte(kind))
				random := rand.New(rand.NewPCG(seed, hash.Sum64()))
				test(t, kinds[kind][random.IntN(len(kinds[kind]))], random)
			})
		}
	}
}

// dataFiles returns the files of a data directory that have content, by their kind.
func dataFiles(t *testing.T, dir string) map[string][]target {
	kinds := map[string][]target{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		info, err := entry.Info()
		if err == nil && info.Size() > 0 {
			kinds[kindOf(name)] = append(kinds[kindOf(name)], target{name: name, path: name})
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return kinds
}

// backupFiles returns the files of a location with one backup, by their kind.
func backupFiles(t *testing.T, dir string) map[string][]target {
	lists, _ := fs.Glob(os.DirFS(dir), "lists/*")
	if len(lists) != 1 {
		t.Fatalf("the location has the lists %v", lists)
	}

	file, err := os.Open(filepath.Join(dir, lists[0]))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	var list struct {
		Files []struct {
			Name, SHA256 string
			Size         int64
		}
	}
	if err := json.NewDecoder(text).Decode(&list); err != nil {
		t.Fatal(err)
	}

	const owner = "gemello-backups.json"
	kinds := map[string][]target{"list": {{name: lists[0], path: lists[0]}}, "owner": {{name: owner, path: owner}}}
	for _, f := range list.Files {
		if f.Size > 0 {
			kinds[kindOf(f.Name)] = append(kinds[kindOf(f.Name)], target{name: f.Name, path: filepath.Join("objects", f.SHA256[:2], f.SHA256)})
		}
	}
	return kinds
}

// flipBit changes one bit of a file as a failing disk does, so its size and its time stay.
func flipBit(t *testing.T, file string, random *rand.Rand) {
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	// A write-ahead file mostly has zeros, which reserve its space.
	used := max(len(strings.TrimRight(string(content), "\x00")), 1)
	at, bit := int(random.Float64()*float64(used)), random.IntN(8)
	content[at] ^= 1 << bit
	t.Logf("changed bit %d of byte %d of the %d bytes in %s", bit, at, len(content), file)

	writeFile(t, file, content, info.ModTime())
}
