package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// Settings are the hub's. Changes of all nodes are made one after the other, each on what
// the one before has left.
type Settings interface {
	Setting(name string) []byte
	// ChangeSetting writes an audit record before the change.
	ChangeSetting(ctx context.Context, c device.SettingChange, change func(old []byte) ([]byte, error)) error
	NoteSetting(ctx context.Context, name string, change func(old []byte) ([]byte, error)) error
}

// Bounds of what is remembered of jobs that have ended.
const (
	maxEnded = 50
	history  = 30 * 24 * time.Hour
)

// record is a job as the settings keep it (docs/internals/formats/blob-jobs.md).
type record struct {
	api.BlobJob
	Audit device.Audit `json:"audit"` // who created it; the author of its changes
	// Run names the run whose word counts: another one that is still alive may not write.
	Run   string `json:"run,omitempty"`
	Place place  `json:"place,omitzero"`
}

// ledger keeps the records of jobs in one setting, the newest first. It is sealed, since the
// addresses of containers have a SAS.
type ledger struct {
	settings Settings
	sealer   *credential.Sealer
}

func (l *ledger) open(sealed []byte) (all []record, err error) {
	if sealed == nil {
		return nil, nil
	}
	text, err := l.sealer.Open(sealed, settings.BlobJobs)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settings.BlobJobs, err)
	}
	return all, nil
}

func (l *ledger) all() ([]record, error) { return l.open(l.settings.Setting(settings.BlobJobs)) }

func (l *ledger) job(id string) (*record, error) {
	all, err := l.all()
	if err != nil {
		return nil, err
	}
	return find(all, id)
}

func find(all []record, id string) (*record, error) {
	i := slices.IndexFunc(all, func(r record) bool { return r.ID == id })
	if i < 0 {
		return nil, fmt.Errorf("%w: %.64s", device.ErrJobNotFound, id)
	}
	return &all[i], nil
}

// changing makes a change of the setting of one of its records.
func (l *ledger) changing(change func(all []record) ([]record, error)) func([]byte) ([]byte, error) {
	return func(old []byte) ([]byte, error) {
		all, err := l.open(old)
		if err != nil {
			return nil, err
		}
		if all, err = change(all); err != nil {
			return nil, err
		}
		text, err := json.Marshal(all)
		if err != nil {
			return nil, err
		}
		return l.sealer.Seal(text, settings.BlobJobs)
	}
}

// audited is a change that a user asks for.
func (l *ledger) audited(ctx context.Context, action, id string, a device.Audit, change func(all []record) ([]record, error)) error {
	c := device.SettingChange{Setting: settings.BlobJobs, Action: action, Object: "blob-jobs/" + id, Audit: a}
	return l.settings.ChangeSetting(ctx, c, l.changing(change))
}

// errOutrun: another run has the job, or it has ended.
var errOutrun = errors.New("the import or export job has ended or was taken over by another node")

// save changes the record of a job on behalf of its run; "" stands for any.
func (l *ledger) save(ctx context.Context, id, run string, change func(*record)) error {
	return l.settings.NoteSetting(ctx, settings.BlobJobs, l.changing(func(all []record) ([]record, error) {
		r, err := find(all, id)
		if err != nil || run != "" && r.Run != run || r.Over() {
			return nil, errOutrun
		}
		change(r)
		return all, nil
	}))
}

// end is the last change of a job. What only a run needs goes, secrets first.
func (r *record) end(status, reason string, now time.Time) {
	r.Status, r.Reason, r.Ended = status, reason, now
	r.Input, r.Output = api.WithoutSAS(r.Input), api.WithoutSAS(r.Output)
	r.Run, r.Place = "", place{}
}

// forget removes what has ended long ago.
func forget(all []record, now time.Time) []record {
	ended := 0
	return slices.DeleteFunc(all, func(r record) bool {
		if !r.Over() {
			return false
		}
		ended++
		return ended > maxEnded || now.Sub(r.Ended) > history
	})
}
