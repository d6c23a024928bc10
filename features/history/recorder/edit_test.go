package recorder

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

var allTime = history.Filter{To: math.MaxInt64, Columns: history.AllColumns}

// editRig is a rig whose model also has imports and deletions.
type editRig struct {
	*rig
	all      []deletions.Deletion
	set      atomic.Pointer[deletions.Set]
	imported []string
	origin   Origin          // of the next import
	gone     map[string]bool // of the sent messages
}

func newEditRig(t *testing.T) *editRig {
	t.Parallel()
	r := &editRig{rig: newRig(t, 2), gone: map[string]bool{}}
	r.set.Store(new(deletions.Set))
	return r
}

func (r *editRig) withDeletions(o *Options) {
	o.Deleted = func() (deletions.Set, error) { return *r.set.Load(), nil }
}

func (r *editRig) delete(device string) {
	r.all = slices.DeleteFunc(r.all, func(d deletions.Deletion) bool { return d.Device == device })
	r.all = append(r.all, deletions.Deletion{Device: device, Through: r.now().UnixMilli(), Stamp: r.now().UnixMilli()})
	set := deletions.NewSet(r.all...)
	r.set.Store(&set)
	its := func(body string) bool { return strings.HasPrefix(body, device+"/") }
	r.imported = slices.DeleteFunc(r.imported, its)
	for _, body := range r.model() {
		r.gone[body] = r.gone[body] || its(body)
	}
	r.pass(time.Millisecond)
}

// adopt imports a row for each device and each number of days before the start.
func (r *editRig) adopt(n *node, tag string, devices []string, daysAgo ...int) (added int64, err error) {
	var rows rowfile.Buffer
	var bodies []string
	for _, device := range devices {
		for _, ago := range daysAgo {
			body := fmt.Sprintf("%s/%s-%d", device, tag, ago)
			sum := int64(crc32.ChecksumIEEE([]byte(body)))
			rows.Add(&history.Row{Key: []byte(device), Time: start.Add(-time.Duration(ago)*day).UnixMilli() - sum%1000, Partition: -1, Offset: sum, Body: []byte(body)})
			bodies = append(bodies, body)
		}
	}
	staged, release, err := n.Stage(r.t.Context(), &rows)
	if err != nil {
		return 0, err
	}
	defer release()
	if added, err = n.Adopt(r.t.Context(), manifest.RandomID(), staged, r.origin); err == nil {
		r.imported = slices.Compact(slices.Sorted(slices.Values(append(r.imported, bodies...))))
	}
	return added, err
}

func (r *editRig) mustAdopt(n *node, want int64, tag string, devices []string, daysAgo ...int) {
	r.t.Helper()
	if added, err := r.adopt(n, tag, devices, daysAgo...); err != nil || added != want {
		r.t.Fatalf("the import has added %d rows, want %d: %v", added, want, err)
	}
}

// idle lets time pass with the heartbeats of a running node. After a week without a commit, the log
// would forget the node's transactional ID.
func (r *editRig) idle(n *node, d time.Duration) {
	r.t.Helper()
	for ; d > 0; d -= 5 * day {
		r.pass(min(d, 5*day))
		must(r.t, n.Flush(r.t.Context()))
	}
}

func (r *editRig) kept() []string {
	return append(slices.DeleteFunc(r.model(), func(body string) bool { return r.gone[body] }), r.imported...)
}

func (r *editRig) open(n *node, f history.Filter) *history.Snapshot {
	r.t.Helper()
	hiding := reader.Hiding{Reader: n.reader, Deleted: func(context.Context) (deletions.Set, error) { return *r.set.Load(), nil }}
	s, err := hiding.Open(r.t.Context(), history.Devices, f)
	must(r.t, err)
	return s
}

// check compares a query with the model, and checks that outside tools see no row twice.
func (r *editRig) check(n *node) []warning.Coded {
	r.t.Helper()
	s := r.open(n, allTime)
	defer s.Close()
	got, err := bodies(r.t.Context(), s)
	must(r.t, err)
	must(r.t, sameRows(got, r.kept()))
	if finished := slices.Sorted(slices.Values(r.finishedRows())); len(slices.Compact(slices.Clone(finished))) != len(finished) {
		r.t.Fatalf("the folders of the days have a row twice: %q", finished)
	}
	return s.Warnings
}

func TestAnImportIsAddedOnceAndKeptFromItsOwnTime(t *testing.T) {
	r := newEditRig(t)
	n := r.node()
	if _, err := r.adopt(n, "a", []string{"d1"}, 400); !errors.Is(err, ErrNotBegun) {
		t.Fatalf("before the first manifest, the error is %v", err)
	}
	r.send(10)
	n.mustWork()
	r.idle(n, 20*day)
	r.mustAdopt(n, 4, "a", []string{"d1", "x"}, 400, 401)
	r.mustAdopt(n, 2, "a", []string{"d1", "x"}, 401, 0)
	if w := r.check(n); len(w) != 1 || !strings.Contains(w[0].Message, "no records before "+start.Add(-401*day).Format(time.DateOnly)) {
		t.Errorf("the warnings are %v", w)
	}
	r.pass(time.Hour)
	n.mustWork()
	r.mustAdopt(n, 0, "a", []string{"d1", "x"}, 400, 401, 0)
	must(t, sameRows(r.finishedRows(), r.kept()))
	if files := r.glob("devices/date=" + start.Add(-400*day).Format(time.DateOnly) + "/*"); len(files) != 1 {
		t.Errorf("the folder of an imported day has the files %q", files)
	}

	// The messages expire, and the log supplies them. The imported row of the same day stays in its file.
	r.idle(n, 15*day)
	n.mustWork()
	r.check(n)
	must(t, sameRows(r.finishedRows(), r.imported))
	r.trim(deviceLog)
	r.sent = nil
	if w := r.check(n); len(w) != 1 || !strings.Contains(w[0].Message, "does not apply to imported readings") {
		t.Errorf("the warnings are %v", w)
	}
	r.idle(n, 16*day)
	n.mustWork()
	r.imported = nil
	if r.check(n); r.diskBytes() > 0 {
		t.Errorf("after the time to keep, the files are %q", r.glob("devices/*/*.parquet"))
	}
}

func TestManyOverlappingImportsLeaveADeviceReadable(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := newEditRig(t)
	r.sources[0].Keep = 0
	n := r.node()
	r.send(1)
	for i := range 70 {
		n.mustWork()
		r.mustAdopt(n, 2, fmt.Sprint("i", i), []string{"x"}, 9, 10)
		r.pass(day) // so that no import is merged for being recent
	}
	n.mustWork()
	r.check(n)
	f := allTime
	f.Keys = []string{"x"}
	s := r.open(n, f)
	defer s.Close()
	var times []int64
	must(t, reader.Ordered(t.Context(), s, reader.OrderedOptions{}, func(row *history.Row) error {
		times = append(times, row.Time)
		return nil
	}))
	if len(times) != 140 || !slices.IsSorted(times) || len(s.Parts) > 2*maxImportsPerDay {
		t.Errorf("%d parts have the times %v", len(s.Parts), times)
	}
	must(t, sameRows(r.finishedRows(), r.kept()))
}

func TestAnImportNeverPushesOtherRowsOut(t *testing.T) {
	r := newEditRig(t)
	n := r.node(func(o *Options) { o.MaxBytes = 8 << 10 })
	r.send(10)
	n.mustWork()
	if _, err := r.adopt(n, "a", []string{"x"}, 1, 2, 3, 4, 5, 6, 7, 8, 9); !errors.Is(err, ErrNoRoom) {
		t.Fatalf("the error is %v", err)
	}
	n.mustWork()
	if r.check(n); r.diskBytes() != n.status(history.Devices).Bytes {
		t.Errorf("the refused import has left files: %q", r.glob("devices/*/*.parquet"))
	}
}

func TestADeletionHidesAtOnceAndLaterReplacesOnlyTheFilesThatHaveTheDevice(t *testing.T) {
	r := newEditRig(t)
	n := r.node(r.withDeletions, func(o *Options) { o.Grace = time.Minute })
	r.send(14)
	n.mustWork()
	r.mustAdopt(n, 2, "a", []string{"d1", "x"}, 5)
	r.mustAdopt(n, 1, "a", []string{"d1"}, 6)
	r.mustAdopt(n, 1, "a", []string{"x"}, 7)
	r.pass(day)
	r.send(14)
	n.mustWork()
	r.send(14) // only in the log
	before := r.glob("devices/date=*/*")

	r.delete("d1")
	r.check(n)
	r.send(7)
	r.mustAdopt(n, 1, "a", []string{"d1"}, 6) // the deleted row is no duplicate
	r.mustAdopt(n, 1, "b", []string{"d1"}, 8)
	n.mustWork()
	if r.check(n); n.status(history.Devices).Unpurged == 0 {
		t.Error("the status counts no file that waits")
	}
	for _, wait := range []time.Duration{time.Hour, time.Minute, day, time.Minute} {
		r.pass(wait)
		n.mustWork()
		r.check(n)
	}
	must(t, sameRows(r.finishedRows(), r.kept()))
	after := r.glob("devices/date=*/*")
	same := slices.DeleteFunc(before, func(name string) bool { return !slices.Contains(after, name) })
	if st := n.status(history.Devices); len(same) != 1 || st.Unpurged > 0 || st.Bytes != r.diskBytes() {
		t.Errorf("the files %q have kept their names, and the status is %+v", same, st)
	}

	r.delete("d2")
	obsolete := func() (devices []string) {
		done, err := n.Obsolete(t.Context())
		must(t, err)
		for _, d := range done {
			devices = append(devices, d.Device)
		}
		return devices
	}
	if r.pass(2 * day); obsolete() != nil {
		t.Errorf("%v is obsolete although the log has its rows", obsolete())
	}
	if r.trim(deviceLog); !slices.Equal(obsolete(), []string{"d1"}) {
		t.Errorf("%v is obsolete, but only d1 has left the files", obsolete())
	}
}

func TestImportsAndDeletionsSurviveKills(t *testing.T) {
	killImportsAndDeletions(t, 29)
}

func TestImportsAndDeletionsSurviveKillsAtManySteps(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	stride := 5
	if soak.On() {
		stride = 1
	}
	killImportsAndDeletions(t, stride)
}

// killImportsAndDeletions kills a node in each round, stride steps later than in the round before.
func killImportsAndDeletions(t *testing.T, stride int) {
	r := newEditRig(t)
	r.sources[0].Keep = 0
	for limit, killed := 1, true; killed; limit += stride {
		r.send(7)
		n := r.node(r.withDeletions)
		must(t, n.Flush(t.Context()))
		r.mustAdopt(n, 2, fmt.Sprint("a", limit), []string{"d1", "d2"}, 3)
		must(t, n.Compact(t.Context()))
		n.Close()

		r.delete("d1")
		left := limit
		victim := r.gatedNode(func(operation, _ string) error {
			if strings.HasSuffix(operation, "list") && left > 0 {
				return nil // a listing changes nothing
			}
			if left--; left < 0 {
				return errKilled
			}
			return nil
		}, r.withDeletions)
		tag := fmt.Sprint("b", limit)
		if _, err := r.adopt(victim, tag, []string{"d1", "d2"}, 3); err == nil {
			_ = victim.Compact(t.Context()) // left tells whether it was killed
		}
		killed = left < 0
		victim.Close()

		n = r.node(r.withDeletions)
		_, err := r.adopt(n, tag, []string{"d1", "d2"}, 3)
		must(t, err)
		r.check(n)
		must(t, n.Compact(t.Context()))
		r.check(n)
		must(t, sameRows(r.finishedRows(), r.kept()))
		if st := n.status(history.Devices); st.Bytes != r.diskBytes() {
			t.Fatalf("after a kill at step %d, %d files are listed, and these exist: %q", limit, st.Files, r.glob("devices/*/*.parquet"))
		}
		n.Close()
		for i := range 7 { // keeps the next round as small as this one
			r.delete(fmt.Sprint("d", i))
		}
	}
}
