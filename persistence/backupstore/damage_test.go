package backupstore

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	dayFile = "history/devices/day.parquet"
	logFile = "log/1.sst"
)

// checked describes a scheduled backup whose files fail their own checksums if they contain BAD, and are missing if
// they are empty.
func checked(hours int, files map[string]string) WriteOptions {
	o := options(files)
	o.Backup.Scheduled, o.Backup.Created = true, noon.Add(time.Duration(hours)*time.Hour)

	for i := range o.Sources {
		s := &o.Sources[i]
		s.Check, s.MayVanish, s.IsNeeded = checkText, true, true
		if s.Size == 0 {
			s.Open = openMissing
		}
	}
	return o
}

func checkText(content io.ReaderAt, size int64) error {
	text, err := io.ReadAll(io.NewSectionReader(content, 0, size))
	if bytes.Contains(text, []byte("BAD")) {
		return errors.New("wrong checksum")
	}
	return err
}

// objectOf returns the name of the first copy of a file in a backup.
func objectOf(t *testing.T, l Location, number int, name string) string {
	t.Helper()
	files := load(t, l, number).Files
	return firstCopy(files[slices.IndexFunc(files, func(f File) bool { return f.Name == name })].Sum)
}

// decay changes one bit of a file, and leaves its size and time as they were.
func decay(t *testing.T, path string) {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	content, err := os.ReadFile(path)
	must(t, err)

	content[len(content)/2] ^= 1
	must(t, os.WriteFile(path, content, 0o600))
	must(t, os.Chtimes(path, time.Time{}, info.ModTime()))
}

// verify does what gemello backup verify does for one backup, and returns the names of the faulty files.
func verify(t *testing.T, l Location, number int) (names []string) {
	t.Helper()
	reader := &Reader{Location: l, Progress: io.Discard}
	faults, err := reader.Verify(t.Context(), load(t, l, number))
	must(t, err)
	must(t, reader.ReportDamage(t.Context(), false))

	for _, f := range faults {
		names = append(names, f.File)
	}
	return names
}

func numbers(t *testing.T, l Location) (list []int64) {
	t.Helper()
	all, err := l.List(t.Context())
	must(t, err)
	for _, s := range all {
		list = append(list, s.Number)
	}
	return list
}

func TestOnlyADispensableFileCostsOnlyItself(t *testing.T) {
	const manifest = "history/devices/_manifests/1.json"
	files := map[string]string{dayFile: "1", "files/up/a": "2", "archive/s/b.csv": "3", logFile: "4", manifest: "5", "pki/ca.key": "6"}
	for name, isDispensable := range map[string]bool{dayFile: true, "files/up/a": true, "archive/s/b.csv": true, logFile: false, manifest: true, "pki/ca.key": false} {
		l := newLocation(t)
		write(t, l, options(files))
		decay(t, l.Files.Locate(objectOf(t, l, 1, name)))

		omitted, err := (&Reader{Location: l, Progress: io.Discard}).Extract(t.Context(), load(t, l, 1), hubKey, t.TempDir())
		if !isDispensable {
			if !errors.Is(err, ErrDamaged) {
				t.Errorf("with a damaged %s: %v", name, err)
			}
			continue
		}

		if err != nil || len(omitted) != 1 || omitted[0].File != name {
			t.Errorf("with a damaged %s, the restore omits %v: %v", name, omitted, err)
		}
		rest := maps.Clone(files)
		delete(rest, name)
		wantFiles(t, l, 1, rest)
	}
}

func TestAListNotesWhatWasDamagedOrMissingOnTheHub(t *testing.T) {
	const lost = "history/devices/lost.parquet"
	l := newLocation(t)
	for _, content := range []string{"BAD", "day"} {
		o := checked(0, map[string]string{dayFile: content, lost: "", logFile: "log"})
		o.Sources[0].Modified = noon.Add(-time.Hour) // as for the history, a good copy has the time of the damaged one
		write(t, l, o)
	}

	if got := verify(t, l, 1); !slices.Equal(got, []string{dayFile, lost}) {
		t.Errorf("the first backup lacks %v", got)
	}
	wantFiles(t, l, 1, map[string]string{logFile: "log"})
	wantFiles(t, l, 2, map[string]string{logFile: "log", dayFile: "day"})

	b := load(t, l, 1)
	for _, want := range []string{`"damage":"wrong checksum"}`, `],"missing":["history/devices/lost.parquet"]}`} {
		if !strings.Contains(string(b.signed), want) {
			t.Errorf("the list lacks %s: %s", want, b.signed)
		}
	}
}

func TestAFileThatAnEarlierReleaseHasCopiedIsCheckedOnce(t *testing.T) {
	l, checks := newLocation(t), 0
	countCheck := func(io.ReaderAt, int64) error {
		checks++
		return nil
	}

	for number := range 3 {
		o := options(map[string]string{dayFile: "BAD", logFile: "log"})
		day, log := &o.Sources[0], &o.Sources[1]
		day.Modified, log.Modified = noon.Add(-time.Hour), noon.Add(-time.Hour)
		if number > 0 {
			day.Check, log.Check = checkText, countCheck
		}
		write(t, l, o)
	}
	if checks != 1 {
		t.Errorf("the intact file was checked %d times", checks)
	}

	all, err := l.List(t.Context())
	must(t, err)
	reader := &Reader{Location: l, Progress: io.Discard}
	for _, s := range slices.Backward(all) {
		b, err := reader.Load(t.Context(), s)
		must(t, err)
		if faults, err := reader.Verify(t.Context(), b); len(faults) != 1 || faults[0].File != dayFile {
			t.Errorf("in backup %d, verify has found %v, %v", s.Number, faults, err)
		}
	}
}

func TestVerifyNamesEachFileOfADamagedObject(t *testing.T) {
	l := newLocation(t)
	write(t, l, options(map[string]string{"archive/a.csv": "same", "archive/b.csv": "same"}))
	decay(t, l.Files.Locate(objectOf(t, l, 1, "archive/a.csv")))

	faults, err := (&Reader{Location: l, Progress: io.Discard}).Verify(t.Context(), load(t, l, 1))
	if err != nil || len(faults) != 2 {
		t.Fatalf("verify has found %v, %v", faults, err)
	}
	for _, f := range faults {
		if !strings.Contains(f.Err.Error(), f.File) {
			t.Errorf("the error of %s is %v", f.File, f.Err)
		}
	}
}

func TestTheNextBackupStoresWhatVerifyHasFoundDamaged(t *testing.T) {
	l, files := newLocation(t), map[string]string{dayFile: "1111", "pki/ca.key": "2222"}
	write(t, l, options(map[string]string{dayFile: "1111", "pki/ca.key": "2222", logFile: "3333"}))
	write(t, l, options(files))
	for _, f := range load(t, l, 1).Files {
		decay(t, l.Files.Locate(firstCopy(f.Sum)))
	}
	if got := verify(t, l, 1); len(got) != 3 {
		t.Fatalf("verify has found %v", got)
	}

	var catalog Catalog
	for _, replaced := range []int{2, 0} {
		written := write(t, l, options(files))
		if damaged := tidy(t, &catalog, l, written); written.Replaced != replaced || !slices.Equal(damaged, []int64{1}) {
			t.Errorf("%d objects were replaced, and the backups %v are damaged", written.Replaced, damaged)
		}
	}
	wantFiles(t, l, 2, files)

	must(t, l.Files.Remove(t.Context(), load(t, l, 1).name()))
	if damaged := tidy(t, &catalog, l, write(t, l, options(files))); len(damaged) > 0 {
		t.Errorf("the backups %v are still damaged", damaged)
	}
}

func TestAVanishedObjectAndADecayedListAreReported(t *testing.T) {
	var catalog Catalog
	l := newLocation(t)
	for _, content := range []string{"1", "2", "3"} {
		tidy(t, &catalog, l, write(t, l, options(map[string]string{logFile: content})))
	}

	must(t, l.Files.Remove(t.Context(), objectOf(t, l, 1, logFile)))
	decay(t, l.Files.Locate(load(t, l, 2).name()))
	must(t, (&Reader{Location: l}).ReportDamage(t.Context(), true))

	if damaged := tidy(t, &catalog, l, write(t, l, options(map[string]string{logFile: "4"}))); !slices.Equal(damaged, []int64{1, 2}) {
		t.Errorf("the backups %v are damaged", damaged)
	}
}

func TestThinningKeepsTheLastGoodCopy(t *testing.T) {
	for name, later := range map[string]map[string]string{
		"damaged history": {dayFile: "BAD"},
		"missing history": {dayFile: ""},
		"moved history":   {"history/devices/date=1/day.parquet": "BAD"},
		"damaged log":     {"log/2.sst": "BAD"},
	} {
		var catalog Catalog
		l, good := newLocation(t), map[string]string{dayFile: "day", logFile: "log"}
		for i, files := range []map[string]string{good, good, later, later, later, later} {
			tidy(t, &catalog, l, write(t, l, checked(2*i, files)))
		}
		if got := numbers(t, l); !slices.Equal(got, []int64{2, 4, 5, 6}) {
			t.Errorf("%s: the backups %v stay", name, got)
		}
		wantFiles(t, l, 2, good)

		tidy(t, &catalog, l, write(t, l, checked(12, map[string]string{"log/3.sst": "new"})))
		if got := numbers(t, l); !slices.Equal(got, []int64{5, 6, 7}) {
			t.Errorf("%s: after the cure, the backups %v stay", name, got)
		}
	}
}

func TestThinningDoesNotTakeAnUncheckedCopyOfADamagedFileForGood(t *testing.T) {
	var catalog Catalog
	l := newLocation(t)
	write(t, l, checked(0, map[string]string{logFile: "log"}))

	damaged := map[string]string{"log/2.sst": "BAD"}
	unchecked := checked(2, damaged)
	unchecked.Sources[0].Check = nil
	write(t, l, unchecked)

	for _, hours := range []int{4, 6, 8} {
		tidy(t, &catalog, l, write(t, l, checked(hours, damaged)))
	}
	if got := numbers(t, l); !slices.Equal(got, []int64{1, 3, 4, 5}) {
		t.Errorf("the backups %v stay", got)
	}
}

func TestThinningKeepsTheBackupsOfAnotherKey(t *testing.T) {
	var catalog Catalog
	l := newLocation(t)
	for i := range 7 {
		o := checked(2*i, map[string]string{logFile: strings.Repeat("x", i+1)})
		if i < 2 {
			o.HubKey = bytes.Repeat([]byte{8}, 32)
		}
		tidy(t, &catalog, l, write(t, l, o))
	}

	if got := numbers(t, l); !slices.Equal(got, []int64{1, 2, 5, 6, 7}) {
		t.Errorf("the backups %v stay", got)
	}
	if objects, _ := l.objects(t.Context()); len(objects) != 5 || verify(t, l, 1) != nil {
		t.Errorf("%d objects are left", len(objects))
	}
}

func TestAFinderWritesOnlyAnIntactCopy(t *testing.T) {
	l := newLocation(t)
	for _, content := range []string{"good", "decays", "BAD, and unchecked"} {
		write(t, l, options(map[string]string{dayFile: content}))
	}
	decay(t, l.Files.Locate(objectOf(t, l, 2, dayFile)))

	finder, err := NewFinder(t.Context(), l, func(b *Backup) bool { return b.CheckKey(hubKey) == nil })
	must(t, err)
	defer finder.Close()

	var got strings.Builder
	if number, err := finder.Copy(t.Context(), dayFile, checkText, &got); err != nil || number != 1 || got.String() != "good" {
		t.Errorf("backup %d has given %q: %v", number, &got, err)
	}
	if _, err := finder.Copy(t.Context(), "other", checkText, &got); !errors.Is(err, ErrNoCopy) {
		t.Errorf("an unknown file: %v", err)
	}
}
