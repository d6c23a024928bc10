package budget

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
)

func newBudget(t *testing.T, o Options) *Budget {
	t.Helper()
	o.Scratch = filepath.Join(t.TempDir(), "scratch")
	b, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// admit asks for a place without waiting.
func admit(b *Budget, h share.Holder) (*Grant, error) {
	ctx, cancel := context.WithCancel(share.NewContext(context.Background(), h))
	cancel()
	return b.AdmitQuery(ctx)
}

func TestAllQueriesTogetherStayWithinTheirShare(t *testing.T) {
	const keepFree, free = 1 << 30, 3 << 30
	for _, memory := range []int64{256 << 20, 512 << 20, 4 << 30, 64 << 30, 1 << 40} {
		b := newBudget(t, Options{Memory: memory, KeepFree: keepFree, DiskFree: func() (int64, bool) { return free, true }})
		var grants []*Grant
		var usedMemory, usedDisk int64
		for name := 'a'; ; name++ {
			g, err := admit(b, share.Admin(string(name)))
			if err != nil {
				break
			}
			if g.Workers < 1 || g.Memory < 32<<20 || g.SortDisk < 1 {
				t.Errorf("with %d MiB, a query gets %+v", memory>>20, g)
			}
			grants, usedMemory, usedDisk = append(grants, g), usedMemory+g.Memory, usedDisk+g.SortDisk+g.ResultDisk
		}
		if len(grants) < 3 || usedMemory > memory/8*3 || usedDisk > free-keepFree {
			t.Errorf("with %d MiB, %d queries get %d MiB of memory and %d MiB of disk", memory>>20, len(grants), usedMemory>>20, usedDisk>>20)
		}
		for _, g := range grants {
			g.Release()
		}
		if g, err := admit(b, share.User("u")); err != nil || g.SortDisk != grants[0].SortDisk {
			t.Errorf("after all queries have ended, a query gets %+v, %v", g, err)
		}
	}
}

func TestOneUserLeavesRoomForOthers(t *testing.T) {
	b := newBudget(t, Options{Memory: 512 << 20})
	var err error
	for err == nil {
		_, err = admit(b, share.User("greedy"))
	}
	if _, refused := errors.AsType[*share.Refusal](err); !refused {
		t.Errorf("the greedy user got %v", err)
	}
	for _, h := range []share.Holder{share.User("modest"), share.Admin("admin")} {
		if _, err := admit(b, h); err != nil {
			t.Errorf("%s: %v", h, err)
		}
	}
}

func TestAFullDiskLeavesNoRoomForFiles(t *testing.T) {
	b := newBudget(t, Options{Memory: 512 << 20, KeepFree: 1 << 30, DiskFree: func() (int64, bool) { return 1 << 20, true }})
	// The executor would take a limit of 0 for its default.
	if g, err := admit(b, share.User("u")); err != nil || g.SortDisk != 1 || g.ResultDisk != 1 {
		t.Errorf("%+v, %v", g, err)
	}
}

func TestQueriesStopWhenTheNodeIsLowOnMemory(t *testing.T) {
	short := false
	b := newBudget(t, Options{Memory: 512 << 20, MemoryShort: func() bool { return short }})
	running, err := admit(b, share.User("a"))
	if err != nil || running.Pace(t.Context()) != nil {
		t.Fatal(err)
	}
	short = true
	if _, err := admit(b, share.User("b")); !errors.Is(err, device.ErrUnavailable) || !errors.Is(running.Pace(t.Context()), device.ErrUnavailable) {
		t.Errorf("a new query gets %v, and a running query gets %v", err, running.Pace(t.Context()))
	}
	if held := b.queries.Held(share.User("b")); held != 0 {
		t.Errorf("the refused query holds %d places", held)
	}
}
