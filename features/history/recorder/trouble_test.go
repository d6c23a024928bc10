package recorder

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/history"
)

func TestARestoredHubContinuesItsHistory(t *testing.T) {
	t.Parallel()
	for _, sealed := range []bool{false, true} {
		old := newRig(t, 2)
		n := old.node()
		old.send(20)
		n.mustWork()
		warnings := []string{history.Gap}
		if sealed {
			old.send(5)
			must(t, n.Seal(t.Context()))
			warnings = nil
		}
		old.pass(time.Hour)
		r := old.restored(5)
		r.send(20)
		n = r.node()
		n.wantAll(warnings...) // before the recorder has run
		n.mustWork()
		r.send(20)
		must(t, n.Compact(t.Context()))
		r.trim(deviceLog)
		n.wantAll(warnings...)
		want := []manifest.Gap{{From: start.UnixMilli(), To: r.now().UnixMilli(), Cause: manifest.LogReplaced}}
		if got := n.status(history.Devices).Gaps; !slices.Equal(got, want[:len(warnings)]) {
			t.Errorf("the gaps are %v", got)
		}
	}
}

func TestTheOriginalHubStopsWhenItsCopyTakesTheLocation(t *testing.T) {
	t.Parallel()
	a := newRig(t, 2)
	original := a.node()
	a.send(10)
	original.mustWork()
	a.pass(time.Minute)
	b := a.restored(3)
	b.sent = append(b.sent, make([]string, 100)...) // so that the two hubs send different bodies
	b.send(10)
	b.sent = slices.DeleteFunc(b.sent, func(body string) bool { return body == "" })
	restored := b.node()
	must(t, restored.Compact(t.Context()))

	a.send(10)
	if err := original.work(); !errors.Is(err, ErrSuperseded) {
		t.Fatal(err)
	}
	wantError(t, original.work(), "another copy of this hub")
	wantError(t, original.Trouble(history.Devices).Err, "restart this node")
	restored.mustWork()
	restored.wantAll(history.Gap)

	// After a restart, the original hub continues from its own position.
	original = a.node()
	must(t, original.Compact(t.Context()))
	original.want(history.Devices, append(a.model(), b.model()[10:]...), history.Gap)
}

func TestALogThatWasSetBackIsCopiedFromItsNewRecords(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.send(5)
	n := r.node()
	n.mustWork()
	// The location is ahead of the log, as if the log's disk had been set back to a snapshot.
	m, _, err := n.o.Store.Load(t.Context(), history.Devices)
	must(t, err)
	m = m.Clone()
	m.Number, m.Positions[0].Next = m.Number+5, []int64{9}
	must(t, n.o.Store.Publish(t.Context(), m))
	r.pass(time.Hour)
	r.send(10)
	n = r.node()
	n.mustWork()
	n.wantAll(history.Gap)
}

func TestAnotherHubsHistoryIsRefused(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.send(5)
	r.node().mustWork()
	before := r.glob("devices/*/*")
	other := r.restored(1).node(func(o *Options) { o.Store = manifest.NewStore(r.files, "other") })
	wantError(t, other.work(), "history of another hub")
	wantError(t, other.Delete(t.Context(), history.Devices), "history of another hub")
	s := other.open(history.Devices, history.Filter{To: everything.To})
	defer s.Close()
	_, err := bodies(t.Context(), s)
	wantError(t, err, "history of another hub")
	if after := r.glob("devices/*/*"); !slices.Equal(before, after) {
		t.Errorf("the files are now %v", after)
	}
}

func TestRetentionThatOvertakesTheHistoryLeavesAGap(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	n := r.node()
	r.send(10)
	r.pass(time.Hour)
	n.mustWork()
	r.send(10)
	opened := n.open(history.Devices, everything)
	defer opened.Close()
	r.trim(deviceLog)
	r.sent = r.sent[:10]
	r.pass(time.Hour)
	r.send(10)
	for range 2 {
		n.wantAll(history.Gap)
		_, err := bodies(t.Context(), opened)
		wantError(t, err, "while the query ran")
		n.mustWork()
	}
	s := n.open(history.Devices, everything)
	defer s.Close()
	if got := s.Warnings[0].Message; !strings.Contains(got, "between 2030-01-02T01:30:00Z and 2030-01-02T02:30:00Z") {
		t.Error(got)
	}
	early := n.open(history.Devices, history.Filter{From: start.UnixMilli(), To: start.Add(time.Hour).UnixMilli()})
	if early.Close(); len(early.Warnings) > 0 {
		t.Errorf("a range before the gap has the warnings %v", early.Warnings)
	}
}

func TestAnUnmountedLocationWarnsAndIsContinuedWhenItReturns(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	n := r.node()
	r.send(10)
	must(t, n.Compact(t.Context()))
	r.trim(deviceLog)
	away := filepath.Join(t.TempDir(), "away")
	must(t, os.Rename(r.dir, away))
	resume := func() {
		r.pass(time.Minute)
		r.send(10)
		if err := n.work(); !errors.Is(err, ErrSuperseded) {
			t.Fatal(err)
		}
		n.mustWork()
	}
	resume()
	n.want(history.Devices, r.model()[10:], history.BeginsLater)
	if st := n.status(history.Devices); !st.Restarted.Equal(r.now()) {
		t.Errorf("the status is %+v", st)
	}
	must(t, errors.Join(os.RemoveAll(r.dir), os.Rename(away, r.dir)))
	resume()
	n.wantAll()

	must(t, os.RemoveAll(filepath.Join(r.dir, "devices", "_manifests")))
	wantError(t, r.node().work(), "has history files but no manifest")
}

func TestFilesWithoutAManifestAreKeptAndReported(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	r.send(10)
	r.node().mustWork()
	r.trim(deviceLog)
	// The operator moves a history that has no finished day, and leaves out the manifests.
	moved := filepath.Join(t.TempDir(), "moved")
	must(t, os.Rename(r.dir, moved))
	r.dir, r.files = moved, destination.NewFolder(destination.FolderOptions{Root: moved})
	manifests, away := filepath.Join(moved, "devices", "_manifests"), filepath.Join(t.TempDir(), "away")
	must(t, os.Rename(manifests, away))

	r.pass(time.Minute)
	n := r.node()
	s := n.open(history.Devices, everything)
	defer s.Close()
	_, err := bodies(t.Context(), s)
	wantError(t, err, "has history files but no manifest")
	wantError(t, n.work(), "has history files but no manifest")

	must(t, os.Rename(away, manifests))
	r.pass(time.Minute)
	n.mustWork()
	n.wantAll()
}

func TestALocationThatIsEmptiedBeforeItsFirstFileBeginsAgain(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.node()
	n.mustWork()
	must(t, os.RemoveAll(filepath.Join(r.dir, "devices")))
	r.send(10)
	if err := n.work(); !errors.Is(err, ErrSuperseded) {
		t.Fatal(err)
	}
	n.mustWork()
	r.trim(deviceLog)
	n.wantAll()
}

func TestALocationThatReturnsDuringACommitKeepsItsHistory(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	c := newChecker(r)
	c.send(10)
	r.node().mustWork()
	r.trim(deviceLog)
	away := filepath.Join(t.TempDir(), "away")
	must(t, os.Rename(r.dir, away))
	p := r.puppet()
	p.runTo("put devices/_manifests")
	must(t, errors.Join(os.RemoveAll(r.dir), os.Rename(away, r.dir)))
	p.runTo("work")
	c.finish()
	c.observer.wantAll()
}

func TestADamagedManifestIsReplacedByThePreviousOne(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	n := r.node()
	for range 3 {
		r.send(10)
		n.mustWork()
	}
	must(t, n.Compact(t.Context()))
	r.send(10)
	n.mustWork()
	damage(t, slices.Max(r.glob("devices/_manifests/*")), 0.7)
	n = r.node()
	n.wantAll()
	must(t, n.Compact(t.Context()))
	must(t, sameRows(r.finishedRows(), r.model()))

	for _, name := range r.glob("devices/_manifests/*") {
		damage(t, name, 0.7)
	}
	r.trim(deviceLog)
	n = r.node()
	wantError(t, n.work(), "gemello history restore")
	r.pass(time.Minute)
	s := n.open(history.Devices, everything)
	defer s.Close()
	if _, err := bodies(t.Context(), s); !errors.As(err, new(*history.FileError)) {
		t.Errorf("the query gives %v", err)
	}
	must(t, sameRows(r.finishedRows(), r.model()))
}

func TestADamagedFileIsNamedAndDoesNotBlockMerges(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(file string){
		"page":    func(file string) { damage(t, file, 0.1) },
		"footer":  func(file string) { damage(t, file, 0.95) },
		"cut off": func(file string) { must(t, os.Truncate(file, 100)) },
		"missing": func(file string) { must(t, os.Remove(file)) },
	} {
		r := newRig(t, 1)
		n := r.node()
		for range 3 {
			r.sendPadded(70, rand.Text)
			n.mustWork()
		}
		file := r.glob("devices/_recent/*")[1]
		harm(file)
		must(t, n.Compact(t.Context()))
		rest := slices.Delete(r.model(), 70, 140)
		must(t, sameRows(r.finishedRows(), rest))
		if st := n.status(history.Devices); !slices.Equal(st.Damaged, []string{file}) {
			t.Errorf("%s: the status is %+v", name, st)
		}
		var reported, skipped string
		rd := reader.New(reader.Options{Store: n.o.Store, OnDamage: func(_ string, e *history.FileError) { reported = e.Name }})
		s, err := rd.Open(t.Context(), history.Devices, everything)
		must(t, err)
		var got []string
		must(t, reader.Ordered(t.Context(), s, reader.OrderedOptions{Skip: func(e *history.FileError) bool { skipped = e.Name; return true }},
			func(row *history.Row) error { got = append(got, string(row.Body)); return nil }))
		s.Close()
		if must(t, sameRows(got, rest)); skipped != file || reported != file {
			t.Errorf("%s: %q was skipped, and %q was reported", name, skipped, reported)
		}
	}
}

func TestTheRecorderWaitsForALocationThatFails(t *testing.T) {
	t.Parallel()
	for _, failing := range []string{"put", "after put", "list"} {
		r := newRig(t, 2)
		var down atomic.Bool
		var attempts int
		n := r.gatedNode(func(operation, _ string) error {
			if down.Load() && operation == failing {
				attempts++
				return disk.ErrFull
			}
			return nil
		})
		r.send(10)
		n.mustWork()
		r.pass(time.Hour)
		r.send(10)
		down.Store(true)
		since := r.now()
		for range 120 {
			n.copyAll(t.Context())
			r.pass(5 * time.Second)
		}
		if trouble := n.Trouble(history.Devices); !errors.Is(trouble.Err, disk.ErrFull) || !trouble.Since.Equal(since) || attempts < 10 || attempts > 20 {
			t.Errorf("%s: %d attempts, and the trouble is %+v", failing, attempts, trouble)
		}
		down.Store(false)
		r.pass(time.Minute)
		n.copyAll(t.Context())
		r.trim(deviceLog)
		n.wantAll()
		must(t, n.Compact(t.Context()))
		if st := n.status(history.Devices); st.Trouble.Err != nil || st.Bytes != r.diskBytes() {
			t.Errorf("%s: the status is %+v", failing, st)
		}
	}
}

func TestOldFilesExpireButNotBecauseTheClockWasSet(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.sources[0].Keep = 2*day + 2*time.Hour
	// Only a time with a monotonic reading can be set.
	base, set := time.Now(), time.Duration(0)
	clock := func(o *Options) {
		o.Now = func() time.Time { return nodetime.Set(base.Add(r.now().Sub(start)), start.Sub(base)+set) }
	}
	n := r.node(clock)
	n.mustWork()
	for range 2 {
		r.send(10)
		n.mustWork()
		r.pass(day)
	}
	r.send(10)
	set = 365 * day
	n.mustWork()
	n = r.node(clock) // a restart does not make the time count either
	n.mustWork()
	r.trim(deviceLog)
	if st := n.status(history.Devices); st.Rows != 30 {
		t.Fatalf("the status is %+v", st)
	}
	r.pass(3 * time.Hour)
	n.mustWork()
	n.want(history.Devices, r.model()[10:], history.BeginsLater)
	if st := n.status(history.Devices); st.BeginCause != manifest.Expired || st.Shortened || st.Bytes != r.diskBytes() {
		t.Errorf("the status is %+v", st)
	}
}

func TestTheSizeLimitTakesTheOldestFilesOfTheLargestSource(t *testing.T) {
	t.Parallel()
	const limit = 256 << 10
	r := newRig(t, 2)
	r.addTopic("t", 1)
	n := r.node(func(o *Options) { o.MaxBytes = limit })
	oldest := r.produce("t", 0, "old", r.now())
	for range 24 {
		r.pass(20 * time.Minute) // the day never ends, so one merge could take everything
		r.sendPadded(10, func() string {
			random := make([]byte, 1500)
			_, _ = rand.Read(random) // never fails
			return string(random)
		})
		n.mustWork()
	}
	newest := r.produce("t", 0, "new", r.now())
	must(t, n.Compact(t.Context()))
	n.mustWork()
	st := n.status(history.Devices)
	if size := r.diskBytes(); size > limit || size < limit*3/4 || !st.Shortened || n.status("t").Shortened {
		t.Fatalf("the files have %d bytes, and the status is %+v", size, st)
	}
	n.wantAll(history.BeginsLater) // the log has all records, of which the first came after 20 minutes
	r.trim(deviceLog)
	r.trim("t")
	n.want(history.Devices, r.model()[240-st.Rows:], history.BeginsLater)
	n.want("t", []string{oldest, newest})
}
