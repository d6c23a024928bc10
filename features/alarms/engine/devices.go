package engine

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/alarms/engine/input"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

const (
	// verdictTimeout bounds one question to the registry, during which no rule is evaluated.
	verdictTimeout = 500 * time.Millisecond
	// maxVerdictWait is how long the messages of all devices wait for a partition that does not answer.
	// After that, its requests count as accepted, as most requests are.
	maxVerdictWait = 30 * windows.Second
	// statusPause follows a failed question about disabled devices, so that the other rules get most of the time.
	statusPause = 2 * windows.Second
	// suspectsTimeout is how long each upkeep may look for devices that were deleted during a gap.
	suspectsTimeout = 100 * time.Millisecond
)

// effect is what a record of the device log does to a device if the hub accepts the record.
type effect uint8

const (
	noEffect effect = iota
	creates
	deletes
	mayDelete // the deletion has a condition
	enables
	disables
)

// deviceRequests holds what the registry has said about requests that were not applied yet.
type deviceRequests struct {
	verdicts     map[int32]map[int64]device.Verdict // by partition and offset
	failingSince map[int32]windows.Tick
	suspects     []string // devices that may have been deleted during a gap or a backup
}

func effectOf(r *eventlog.Record) effect {
	if len(eventlog.HeaderValue(r, device.HeaderModule)) > 0 {
		return noEffect
	}
	switch string(eventlog.HeaderValue(r, device.HeaderKind)) {
	case device.KindDelete:
		if condition := string(eventlog.HeaderValue(r, device.HeaderIfMatch)); condition != "" && condition != "*" {
			return mayDelete
		}
		return deletes
	case device.KindIdentity:
		var c device.Change
		switch {
		case c.UnmarshalBinary(r.Value) != nil:
		case c.IfMatch == "":
			return creates
		case c.Wanted.Status == device.Disabled:
			return disables
		default:
			return enables
		}
	}
	return noEffect
}

// applyRequest tells the tracker if a record has created, deleted, enabled or disabled a device. It returns
// false if that is not known yet.
func (t *term) applyRequest(ctx context.Context, f *feed, r input.Record) (applied bool) {
	does := effectOf(r.Record)
	if (does == enables || does == disables) && !t.tracker.StatusMatters(string(r.Key), does == disables) {
		return true
	}
	if does != noEffect && does != deletes {
		accepted, err := t.accepted(ctx, f, r, does)
		if err != nil && t.waitsFor(r.Partition, err) {
			f.retryAt = t.now() + retryDelay
			return false
		}
		if err == nil && !accepted {
			return true
		}
	}
	switch does {
	case creates:
		t.tracker.DeviceCreated(string(r.Key), r.Arrival)
	case deletes, mayDelete:
		t.tracker.DeviceDeleted(string(r.Key), r.Arrival)
	case enables, disables:
		t.tracker.DeviceStatus(string(r.Key), does == disables, r.Arrival)
	case noEffect:
	}
	return true
}

// accepted asks the registry whether it has accepted a request. It also asks about the requests that follow.
func (t *term) accepted(ctx context.Context, f *feed, r input.Record, does effect) (bool, error) {
	if v := t.requests.verdicts[r.Partition][r.Offset]; v.Known {
		return v.Refused == "", nil
	}
	timeout := verdictTimeout
	if since, ok := t.requests.failingSince[r.Partition]; ok && t.now()-since >= maxVerdictWait {
		timeout /= 10
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var asked []device.LoggedRequest
	for _, next := range f.source.Ahead(r) {
		if list := eventlog.HeaderValue(next, device.HeaderRefusalList); len(list) > 0 {
			asked = append(asked, device.LoggedRequest{Offset: next.Offset, RefusalList: string(list)})
		}
	}
	verdicts := t.o.Registry.Verdicts(ctx, r.Partition, asked)
	t.requests.verdicts[r.Partition] = verdicts
	accepted := verdicts[r.Offset].Refused == ""
	if !verdicts[r.Offset].Known { // the request is old, so the device's present state is the best evidence
		entry, err := t.o.Registry.Identity(ctx, device.Ref{Device: string(r.Key)})
		if err != nil && !errors.Is(err, device.ErrNotFound) {
			return false, err
		}
		accepted = (err == nil) == (does == creates)
		if does == enables || does == disables {
			accepted = err == nil && (entry.Identity.Status == device.Disabled) == (does == disables)
		}
	}
	delete(t.requests.failingSince, r.Partition)
	return accepted, nil
}

// waitsFor notes that a partition has not answered, and reports whether to ask again.
func (t *term) waitsFor(partition int32, err error) bool {
	since, failing := t.requests.failingSince[partition]
	if !failing {
		t.requests.failingSince[partition] = t.now()
		t.o.Logger.Debug("the alarm rules wait to learn whether a device was created or deleted", "partition", partition, "err", err)
	}
	return !failing || t.now()-since < maxVerdictWait
}

// findDeleted asks the registry about some of the devices whose deletion may have been lost in a gap or a restore.
func (t *term) findDeleted(ctx context.Context) {
	if len(t.requests.suspects) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, suspectsTimeout)
	defer cancel()
	for len(t.requests.suspects) > 0 && t.tracker.Pending() < commitSize {
		id := t.requests.suspects[0]
		if _, err := t.o.Registry.Identity(ctx, device.Ref{Device: id}); errors.Is(err, device.ErrNotFound) {
			t.tracker.DeviceDeleted(id, t.now())
		} else if err != nil {
			return
		}
		t.requests.suspects = t.requests.suspects[1:]
	}
}

// statusLookup returns the tracker's option Disabled.
func (t *term) statusLookup(ctx context.Context) func(ids []string) map[string]tracker.Enablement {
	if t.o.Disabled == nil {
		return nil
	}
	var retryAt windows.Tick
	return func(ids []string) map[string]tracker.Enablement {
		if t.now() < retryAt {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, verdictTimeout)
		defer cancel()
		answers, err := t.o.Disabled(ctx, ids)
		if err != nil {
			retryAt = t.now() + statusPause
			t.o.Logger.Debug("the alarm rules wait to learn whether silent devices are disabled", "err", err)
		}
		return answers
	}
}
