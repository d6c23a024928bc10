package api

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/pause"
)

// MoverOptions say what a Mover works with. Hub, Moves and Sealer are required.
type MoverOptions struct {
	Hub     Hub
	Moves   Moves
	Sealer  *credential.Sealer
	Random  io.Reader    // nil: crypto/rand; used from many goroutines
	Trouble func() error // why the node can't write, nil while it can; nil: not known
	// Configurations are exported and imported, too; nil: there are none.
	Configurations Configurations
	// Sensors adds each sensor's assignment to its line; nil: there are none.
	Sensors SensorMoves
}

// Mover writes all devices and modules as import records, one a line, and carries out such
// lines: for clients of the admin API, and for jobs that work on blobs. Its methods may be
// called from any goroutine.
type Mover struct{ o MoverOptions }

// NewMover returns a Mover.
func NewMover(o MoverOptions) *Mover {
	if o.Random == nil {
		o.Random = rand.Reader
	}
	return &Mover{o}
}

// Export passes all devices and their modules to line, which must not keep them: the gateways of sensors,
// and then partition by partition, a device before its modules. keys says whether symmetric keys are in them.
// As in Azure's export jobs, the lines have no importMode, so an import job restores existing devices.
func (m *Mover) Export(ctx context.Context, keys bool, line func([]byte) error) error {
	return m.export(ctx, keys, "", line)
}

// export is Export with an import mode for every line.
func (m *Mover) export(ctx context.Context, keys bool, mode importMode, line func([]byte) error) error {
	sensors, gateways, err := m.sensors(ctx)
	if err != nil {
		return err
	}
	write := func(d *device.Document) error {
		text, err := exportOf(m.o.Sealer, d, keys, mode, sensors[d.Identity.Ref()])
		if err != nil {
			return err
		}
		return line(text)
	}

	// An import goes piece by piece, and cannot assign a sensor before its gateway exists.
	written := map[device.Ref]bool{}
	for i := range gateways {
		if err := write(&gateways[i]); err != nil {
			return err
		}
		written[gateways[i].Identity.Ref()] = true
	}

	for p := range m.o.Moves.Partitions() {
		after := device.Ref{}
		for {
			var page []device.Document
			err := m.patiently(ctx, func(ctx context.Context) (err error) {
				page, err = m.o.Moves.Documents(ctx, p, after, exportPage)
				return err
			})
			if err != nil {
				return err
			}
			for i := range page {
				if page[i].ComesWithDevice() || written[page[i].Identity.Ref()] {
					continue
				}
				if err := write(&page[i]); err != nil {
					return err
				}
			}
			if len(page) < exportPage {
				break
			}
			after = page[len(page)-1].Identity.Ref()
		}
	}
	return nil
}

// sensors returns the assignments by device, and the devices that are their gateways.
func (m *Mover) sensors(ctx context.Context) (sensors map[device.Ref]*SensorAssignment, gateways []device.Document, err error) {
	if m.o.Sensors == nil {
		return nil, nil, nil
	}

	all := m.o.Sensors.Assignments(ctx)
	err = m.patiently(ctx, func(ctx context.Context) error {
		sensors, gateways = map[device.Ref]*SensorAssignment{}, nil
		seen := map[device.Ref]bool{}
		for i := range all {
			sensors[device.Ref{Device: all[i].DeviceID}] = &all[i]
			via := device.Ref{Device: all[i].Via}
			if seen[via] || via.Valid() != nil { // a shared login is no device
				continue
			}
			seen[via] = true

			gateway, err := m.o.Hub.Twin(ctx, via)
			if err == nil {
				gateways = append(gateways, gateway)
			} else if !errors.Is(err, device.ErrNotFound) {
				return err
			}
		}
		return nil
	})
	return sensors, gateways, err
}

// patience is how long a stream waits for a partition that is moving or
// recovering before it breaks off.
const patience = 30 * time.Second

// patiently repeats fn while the hub is unavailable or busy.
func (m *Mover) patiently(ctx context.Context, fn func(context.Context) error) error {
	bound, stop := context.WithTimeout(ctx, patience)
	defer stop()
	bound, release := outage.Bound(bound)
	defer release()
	wait := time.NewTimer(0)
	defer wait.Stop()
	retry := pause.Backoff{First: 10 * time.Millisecond, Max: time.Second}
	var last error
	for {
		select {
		case <-wait.C:
		case <-bound.Done():
			if last == nil || ctx.Err() != nil {
				last = bound.Err()
			}
			return last
		}
		err := fn(bound)
		if !errors.Is(err, device.ErrUnavailable) && !errors.Is(err, device.ErrBusy) {
			return err
		}
		if m.o.Trouble != nil && m.o.Trouble() != nil {
			return err // it will not pass soon
		}
		last = err
		wait.Reset(retry.Next())
	}
}
