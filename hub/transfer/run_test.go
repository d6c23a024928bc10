package transfer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
)

// killer is a registry whose process dies in its n-th import, or behind so many lines of an
// export: what was done until then is done, and nobody has written it down.
type killer struct {
	*api.Mover
	imports, lines atomic.Int64
	dead           chan struct{}
}

func newKiller(r *rig, imports, lines int64) *killer {
	k := &killer{Mover: api.NewMover(api.MoverOptions{Hub: r.node, Moves: r.node, Sealer: r.node.Sealer}), dead: make(chan struct{})}
	k.imports.Store(imports)
	k.lines.Store(lines)
	return k
}

func (k *killer) Import(ctx context.Context, in io.Reader, o api.ImportOptions) (api.ImportReport, error) {
	report, err := k.Mover.Import(ctx, in, o)
	if k.imports.Add(-1) == 0 {
		close(k.dead)
		<-ctx.Done()
		return api.ImportReport{}, ctx.Err()
	}
	return report, err
}

func (k *killer) Export(ctx context.Context, keys bool, line func([]byte) error) error {
	return k.Mover.Export(ctx, keys, func(text []byte) error {
		if k.lines.Add(-1) == 0 {
			close(k.dead)
			<-ctx.Done()
			return ctx.Err()
		}
		return line(text)
	})
}

func TestJobsGoOnAfterAKill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	blob := newMemory()
	r := newRig(t, blob)
	whole := r.Registry
	r.make(device.Change{Wanted: device.Identity{DeviceID: "old"}})
	r.make(device.Change{Wanted: device.Identity{DeviceID: "changes"}})
	changes, err := r.node.Identity(t.Context(), device.Ref{Device: "changes"})
	if err != nil {
		t.Fatal(err)
	}
	const devices = 9000 // three pieces
	text := lines(devices, func(i int) string {
		switch i {
		case 1: // refused
			return `{"id":"none","importMode":"update"}`
		case devices - 1, 3: // succeed once; the first of them before the kill
			return fmt.Sprintf(`{"id":"changes","importMode":"updateIfMatchETag","eTag":%q,"status":"disabled","tags":{"n":1}}`, changes.Identity.ETag)
		case 5000:
			return `{"id":"old","importMode":"delete"}`
		case 5001:
			return `{"id":"d7","importMode":"updateTwin","tags":{"n":-7}}`
		}
		return fmt.Sprintf(`{"id":"d%d","importMode":"create","tags":{"n":%d}}`, i, i)
	})
	blob.put(api.DevicesBlob, text)
	k := newKiller(r, 2, 0)
	r.start(k)
	id := r.create(importJob())
	<-k.dead
	r.start(whole)
	r.completed(id)
	refused := blob.get(t, api.ImportErrorsBlob)
	if n := strings.Count(refused, "\r\n"); n != 2 || !strings.Contains(refused, `"line":2`) || !strings.Contains(refused, `"line":9000`) {
		t.Errorf("refused lines: %s", refused)
	}
	was := r.registry()
	if len(was) != devices-5+1 || was["old"] != "" || !strings.Contains(was["d7"], `"n":-7`) || !strings.Contains(was["changes"], `"disabled"`) {
		t.Errorf("%d devices: old %q, d7 %s, changes %s", len(was), was["old"], was["d7"], was["changes"])
	}

	k = newKiller(r, 0, devices/2)
	r.start(k)
	id = r.create(exportJob())
	<-k.dead
	if blob.get(t, api.DevicesBlob) != text {
		t.Error("there is a part of an export")
	}
	r.start(whole)
	r.completed(id)
	is := map[string]string{}
	for line := range bytes.Lines([]byte(blob.get(t, api.DevicesBlob))) {
		id, text := comparable(t, line)
		is[id] = text
	}
	if !maps.Equal(was, is) {
		t.Errorf("%d devices are exported, there are %d", len(is), len(was))
	}
}

func TestAContainerThatFailsIsTriedAgain(t *testing.T) {
	blob := newMemory()
	r := newRig(t, blob)
	var calls atomic.Int64
	fail := func(times int64, err error) {
		calls.Store(0)
		blob.mu.Lock()
		defer blob.mu.Unlock()
		blob.before = func(string, string) error {
			if calls.Add(1) <= times {
				return err
			}
			return nil
		}
	}
	// as an HTTP client says it
	timeout := &url.Error{Op: "Get", URL: withSAS, Err: errors.New("timeout")}
	fail(3, timeout)
	if refused := r.importText(`{"id":"d1"}`); refused != "" {
		t.Error(refused)
	}
	for name, tc := range map[string]struct {
		err   error
		times int64
	}{
		"always":   {timeout, maxAttempts},
		"missing":  {fmt.Errorf("%w: devices.txt", fs.ErrNotExist), 1},
		"refused":  {fmt.Errorf("%w: add the host to files.hosts", device.ErrArgument), 1},
		"not ours": {fmt.Errorf("%w: %s", fs.ErrPermission, withSAS), 1},
	} {
		fail(1000, tc.err)
		j := r.end(r.create(importJob()))
		if j.Status != api.BlobJobFailed || calls.Load() != tc.times || !strings.Contains(j.Reason, "devices.txt") || !strings.Contains(j.Reason, container) {
			t.Errorf("%s: %d calls, %+v", name, calls.Load(), j)
		}
		if strings.Contains(j.Reason+j.Input+j.Output, "c2VjcmV0") {
			t.Errorf("%s: the job tells the SAS of its container: %+v", name, j)
		}
	}
	if strings.Contains(string(r.node.Setting("blob-jobs")), "c2VjcmV0") {
		t.Error("the SAS is stored in clear")
	}
}

func TestAJobIsOneProcessesAtATime(t *testing.T) {
	blob := newMemory()
	r := newRig(t, blob)
	whole := r.Registry
	k := newKiller(r, 1, 0)
	r.start(k)
	blob.put(api.DevicesBlob, `{"id":"d1"}`)
	id := r.create(importJob())
	<-k.dead // and stands still
	other := New(r.Options)
	other.Registry, other.poll = whole, r.poll
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- other.Run(ctx) }()
	r.completed(id)
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
	err := r.ledger.save(t.Context(), id, "first", func(*record) { t.Error("an outrun process writes") })
	if !errors.Is(err, errOutrun) {
		t.Error(err)
	}
}
