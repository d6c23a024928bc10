package backupstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

var (
	hubKey = bytes.Repeat([]byte{7}, 32)
	owner  = Owner{Hub: "plant", HubID: "id-1"}
	noon   = time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newLocation(t *testing.T) Location {
	return Location{destination.NewFolder(destination.FolderOptions{Root: t.TempDir()})}
}

// options describe a backup of files with the given contents. Those whose names end with .key are secret.
func options(files map[string]string) WriteOptions {
	o := WriteOptions{
		Backup: &Backup{Owner: owner, Created: noon}, HubKey: hubKey,
		CheckRoom: func(int64) error { return nil }, Proceed: func() error { return nil },
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		s := FromMemory(name, []byte(files[name]))
		s.Secret = strings.HasSuffix(name, ".key")
		o.Sources = append(o.Sources, s)
	}
	return o
}

func write(t *testing.T, l Location, o WriteOptions) Written {
	t.Helper()
	written, err := l.Write(t.Context(), o)
	must(t, err)
	return written
}

// tidy does what a node does after a backup, and returns the numbers of the damaged backups.
func tidy(t *testing.T, c *Catalog, l Location, written Written) []int64 {
	t.Helper()
	must(t, c.Update(t.Context(), l, written))
	must(t, c.Thin(t.Context(), time.Hour, hubKey))
	damaged, err := c.Sweep(t.Context())
	must(t, err)
	return damaged
}

func load(t *testing.T, l Location, number int) *Backup {
	t.Helper()
	all, err := l.List(t.Context())
	must(t, err)
	b, err := l.Load(t.Context(), all[slices.IndexFunc(all, func(s Summary) bool { return s.Number == int64(number) })])
	must(t, err)
	return b
}

func wantFiles(t *testing.T, l Location, number int, want map[string]string) {
	t.Helper()
	b, dir := load(t, l, number), t.TempDir()
	must(t, b.CheckKey(hubKey))
	_, err := (&Reader{Location: l, Progress: io.Discard}).Extract(t.Context(), b, hubKey, dir)
	must(t, err)

	got := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var content []byte
			content, err = os.ReadFile(filepath.Join(dir, name))
			got[name] = string(content)
		}
		return err
	}))
	if !maps.Equal(got, want) {
		t.Errorf("backup %d has %v, want %v", number, got, want)
	}
}

func TestABackupAddsOnlyNewContent(t *testing.T) {
	l := newLocation(t)
	first := map[string]string{"log/1.sst": "aaaa", "log/2.sst": "bbbb", "empty": ""}
	second := map[string]string{"log/1.sst": "cccc", "log/3.sst": "bbbb"} // a name repeats after a restore

	if got := []int64{write(t, l, options(first)).Bytes, write(t, l, options(second)).Bytes}; !slices.Equal(got, []int64{8, 4}) {
		t.Errorf("the backups have added %v bytes", got)
	}
	wantFiles(t, l, 1, first)
	wantFiles(t, l, 2, second)
}

func TestOnlyAnOldFileIsTrustedToBeUnchanged(t *testing.T) {
	for age, want := range map[time.Duration]string{time.Hour: "old", time.Second: "new"} {
		l := newLocation(t)
		for _, content := range []string{"old", "new"} {
			o := options(map[string]string{"f": content})
			o.Sources[0].Modified = noon.Add(-age)
			write(t, l, o)
		}
		wantFiles(t, l, 2, map[string]string{"f": want})
	}
}

func TestAnInterruptedBackupHarmsNoOther(t *testing.T) {
	first, second := map[string]string{"a": "1", "b": "2"}, map[string]string{"a": "3", "b": "2", "c": "4"}
	for steps := range 5 {
		l := newLocation(t)
		write(t, l, options(first))

		o := options(second)
		o.Proceed = func() error {
			steps--
			if steps < 0 {
				return context.Canceled
			}
			return nil
		}
		if _, err := l.Write(t.Context(), o); !errors.Is(err, context.Canceled) {
			t.Fatalf("the backup has ended with %v", err)
		}

		tidy(t, &Catalog{}, l, Written{})
		if objects, _ := l.objects(t.Context()); len(objects) != len(first) {
			t.Errorf("%d objects are left", len(objects))
		}

		write(t, l, options(second))
		wantFiles(t, l, 1, first)
		wantFiles(t, l, 2, second)
	}
}

func TestSecretsAreSealedAndListsAreSigned(t *testing.T) {
	l, files := newLocation(t), map[string]string{"pki/ca.key": "PRIVATE KEY"}
	write(t, l, options(files))
	wantFiles(t, l, 1, files)

	b, otherKey := load(t, l, 1), bytes.Repeat([]byte{8}, 32)
	stored, err := l.readSmall(t.Context(), firstCopy(b.Files[0].Sum))
	if err != nil || bytes.Contains(stored, []byte("PRIVATE")) {
		t.Errorf("the object is %q: %v", stored, err)
	}
	if err := b.CheckKey(otherKey); err == nil || errors.Is(err, ErrDamaged) {
		t.Errorf("another key: %v", err)
	}

	b.Files = nil
	must(t, l.Files.Put(t.Context(), b.name(), "", func(w io.Writer) error { return b.encode(w, otherKey) }))
	if err := load(t, l, 1).CheckKey(hubKey); !errors.Is(err, ErrDamaged) {
		t.Errorf("a changed list: %v", err)
	}
}

func TestDamageIsFoundAndALaterBackupHealsIt(t *testing.T) {
	l, files := newLocation(t), map[string]string{"changed": "1111", "missing": "2222", "sound": "3333"}
	write(t, l, options(files))
	b := load(t, l, 1)

	changed := l.Files.Locate(firstCopy(b.Files[0].Sum))
	must(t, os.WriteFile(changed, []byte("1X11"), 0o600))
	must(t, os.Chtimes(changed, time.Time{}, time.Now().Add(time.Minute)))
	must(t, l.Files.Remove(t.Context(), firstCopy(b.Files[1].Sum)))

	reader := &Reader{Location: l, Progress: io.Discard}
	if damage, err := reader.Verify(t.Context(), b); err != nil || len(damage) != 2 {
		t.Errorf("the damage is %v: %v", damage, err)
	}
	if _, err := reader.Extract(t.Context(), b, hubKey, t.TempDir()); !errors.Is(err, ErrDamaged) {
		t.Errorf("a restore: %v", err)
	}

	write(t, l, options(files))
	wantFiles(t, l, 1, files)
}

func TestNoObjectIsRemovedThatADamagedListMayNeed(t *testing.T) {
	l := newLocation(t)
	write(t, l, options(map[string]string{"a": "1"}))
	must(t, os.WriteFile(l.Files.Locate(load(t, l, 1).name()), []byte("junk"), 0o600))
	write(t, l, options(map[string]string{"a": "2"}))

	damaged := tidy(t, &Catalog{}, l, Written{})
	if objects, _ := l.objects(t.Context()); !slices.Equal(damaged, []int64{1}) || len(objects) != 2 {
		t.Errorf("%d objects are left, and the backups %v are damaged", len(objects), damaged)
	}
	wantFiles(t, l, 2, map[string]string{"a": "2"})
}

func TestALocationHasOneOwner(t *testing.T) {
	l := newLocation(t)
	write(t, l, options(map[string]string{"a": "1"}))
	other, restored := Owner{Hub: owner.Hub, HubID: "id-2"}, Owner{Hub: owner.Hub, HubID: owner.HubID, Restored: noon}

	wantRefusal := func(hub Owner, want string) {
		t.Helper()
		if err := l.Claim(t.Context(), hub); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", hub, err, want)
		}
	}
	wantRefusal(other, "another hub")
	must(t, l.Claim(t.Context(), restored))
	wantRefusal(owner, "a copy of this hub")

	must(t, l.Files.Remove(t.Context(), ownerFile))
	wantRefusal(other, "another hub")
	must(t, l.Claim(t.Context(), owner))
}

func TestThinningKeepsHoursDaysAndWeeks(t *testing.T) {
	const day, keep = 24 * time.Hour, 30 * 24 * time.Hour
	all := []Summary{{Number: 1, Created: noon}} // on request
	add := func(at time.Time) {
		all = append(all, Summary{Number: all[len(all)-1].Number + 1, Created: at, Scheduled: true})
		gone := expendable(all, keep)
		all = slices.DeleteFunc(all, func(s Summary) bool { return slices.Contains(gone, s) })
	}

	now := noon
	for range 60 * 24 {
		now = now.Add(time.Hour + time.Second)
		add(now)
	}

	if all[0].Number != 1 || len(all) > 36 {
		t.Errorf("%d backups stay, from number %d", len(all), all[0].Number)
	}
	if oldest := now.Sub(all[1].Created); oldest > keep || oldest < keep-8*day {
		t.Errorf("the oldest scheduled backup has the age %v", oldest)
	}
	for i := 2; i < len(all); i++ {
		age, distance := now.Sub(all[i-1].Created), all[i].Created.Sub(all[i-1].Created)
		if distance > spacing(age)+time.Hour {
			t.Errorf("at the age %v, the next backup is %v later", age, distance)
		}
	}

	add(now.Add(1000 * day))
	if len(all) != 1+leastKept {
		t.Errorf("after a jump of the clock, %d backups stay", len(all))
	}
}

func FuzzDecodeKeepsFilesInTheirDirectory(f *testing.F) {
	sum := strings.Repeat("a", 64)
	f.Add("log/1.sst", sum, []byte{})
	f.Add("../hub.key", sum, []byte{})
	f.Add("/etc/passwd", sum, []byte{})
	f.Add("a", "../"+sum[3:], []byte{})
	f.Add("a", "", []byte("junk"))

	f.Fuzz(func(t *testing.T, name, sum string, tail []byte) {
		b := &Backup{Version: formatVersion, Number: 1, Created: noon, Files: []File{{Name: name, Sum: sum}}}
		var packed bytes.Buffer
		must(t, b.encode(&packed, hubKey))

		got, err := decode(b.name(), append(packed.Bytes(), tail...))
		switch {
		case errors.Is(err, ErrDamaged):
		case err != nil:
			t.Errorf("the error does not speak of damage: %v", err)
		case !filepath.IsLocal(got.Files[0].Name) || strings.Contains(firstCopy(got.Files[0].Sum), ".."):
			t.Errorf("%+v was accepted", got.Files[0])
		}
	})
}
