package transfer

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

// Registry is the hub's devices as lines of text; *api.Mover is one.
type Registry interface {
	Export(ctx context.Context, keys bool, line func([]byte) error) error
	Import(ctx context.Context, in io.Reader, o api.ImportOptions) (api.ImportReport, error)
	ExportConfigurations(ctx context.Context, keys bool, line func([]byte) error) error
	ImportConfiguration(ctx context.Context, line []byte, a device.Audit) (id string, err error)
	// Devices is how many there are, modules not counted.
	Devices(ctx context.Context) (int64, error)
}

// Options say what Jobs work with. All but Logger and Now are required.
type Options struct {
	Settings   Settings
	Registry   Registry
	Containers Containers
	Sealer     *credential.Sealer
	// Mine reports whether this process is the one that runs the hub's jobs. Two may think so
	// for a while.
	Mine   func() bool
	Now    func() time.Time // nil: time.Now
	Logger *slog.Logger     // nil: discard
}

// Jobs keeps the hub's imports and exports through blobs, and runs them where this process
// is the one to do it. Its methods may be called from any goroutine.
type Jobs struct {
	Options
	ledger ledger
	wake   chan struct{} // holds one token when a job was created or cancelled
	// pauses between attempts, and between looks at the ledger
	retry, poll time.Duration
}

var _ api.BlobJobs = (*Jobs)(nil)

// New returns jobs that nobody runs until Run is called.
func New(o Options) *Jobs {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Jobs{Options: o, ledger: ledger{o.Settings, o.Sealer}, wake: make(chan struct{}, 1), retry: 4 * time.Second, poll: time.Second}
}

// CreateBlobJob implements api.BlobJobs.
func (js *Jobs) CreateBlobJob(ctx context.Context, j api.BlobJob, a device.Audit) (api.BlobJob, error) {
	j.Status = api.BlobJobEnqueued
	err := js.ledger.audited(ctx, "create", j.ID, a, func(all []record) ([]record, error) {
		if i := slices.IndexFunc(all, func(r record) bool { return !r.Over() }); i >= 0 {
			return nil, fmt.Errorf("the %s job %s is still running, and only one import or export can run at a time; wait for the job or cancel it%.0w", all[i].Type, all[i].ID, device.ErrJobQuota)
		}
		return slices.Insert(forget(all, js.Now()), 0, record{BlobJob: j, Audit: a}), nil
	})
	if err != nil {
		return api.BlobJob{}, err
	}
	js.signal()
	return j, nil
}

// CancelBlobJob implements api.BlobJobs. Lines that were carried out stay so.
func (js *Jobs) CancelBlobJob(ctx context.Context, id string, a device.Audit) error {
	if r, err := js.ledger.job(id); err == nil && r.Status == api.BlobJobCancelled {
		return nil // asked again
	}
	err := js.ledger.audited(ctx, "cancel", id, a, func(all []record) ([]record, error) {
		r, err := find(all, id)
		if err != nil {
			return nil, err
		}
		if r.Over() {
			return nil, fmt.Errorf("%w: job %s has the status %s", device.ErrJobEnded, id, r.Status)
		}
		r.end(api.BlobJobCancelled, "", js.Now())
		return all, nil
	})
	if err != nil {
		return err
	}
	js.signal()
	return nil
}

// BlobJob implements api.BlobJobs.
func (js *Jobs) BlobJob(_ context.Context, id string) (api.BlobJob, error) {
	r, err := js.ledger.job(id)
	if err != nil {
		return api.BlobJob{}, err
	}
	return r.BlobJob, nil
}

// BlobJobs implements api.BlobJobs.
func (js *Jobs) BlobJobs(context.Context) ([]api.BlobJob, error) {
	all, err := js.ledger.all()
	if err != nil {
		return nil, err
	}
	out := make([]api.BlobJob, len(all))
	for i := range all {
		out[i] = all[i].BlobJob
	}
	return out, nil
}

func (js *Jobs) signal() {
	select {
	case js.wake <- struct{}{}:
	default:
	}
}

// Run runs the hub's jobs while they are this process's to run, until ctx ends.
func (js *Jobs) Run(ctx context.Context) error {
	for {
		if r, err := js.due(); err != nil {
			js.Logger.Warn("cannot check for pending import and export jobs; the node will try again", "err", err)
		} else if r != nil {
			js.run(ctx, r)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-js.wake:
		case <-pause.NextTick(js.poll):
		}
	}
}

// due returns the job that this process has to run, nil when there is none.
func (js *Jobs) due() (*record, error) {
	if !js.Mine() {
		return nil, nil
	}
	all, err := js.ledger.all()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(r record) bool { return !r.Over() }); i >= 0 {
		return &all[i], nil
	}
	return nil, nil
}

// watch ends a run when the job is cancelled, or is another process's. It returns when ctx
// ends.
func (js *Jobs) watch(ctx context.Context, id string, stop context.CancelCauseFunc) {
	for {
		if r, err := js.due(); err == nil && (r == nil || r.ID != id) {
			stop(errOutrun)
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-js.wake:
		case <-pause.NextTick(js.poll):
		}
	}
}
