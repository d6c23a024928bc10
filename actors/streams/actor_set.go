package streams

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/windows"
)

// SetActors replaces the state and the timers of some keys, and returns when that is committed. It changes
// nothing if any key is invalid. Each partition commits by itself, so after another error the caller must
// repeat the call. The audit record is durable before.
func (rn *Runner) SetActors(ctx context.Context, name string, views []actor.View, a device.Audit) error {
	requests, err := rn.setRequests(ctx, name, views)
	if err != nil {
		return err
	}
	ends, err := rn.catalog.DeviceLogEnds(ctx) // all devices were found before
	if err != nil {
		return err
	}
	if err := rn.auditActors(ctx, "set-state", name, a); err != nil {
		return err
	}
	return fanout.Each(ctx, int32(len(requests)), func(ctx context.Context, i int32) error {
		m := requests[i]
		if m.Source == rn.Topics.DeviceLog {
			m.Page.Since = ends[m.Partition] - 1
		}
		_, err := rn.askActors(ctx, m)
		return err
	})
}

// setRequests checks keys, and returns a request for each table that gets any of them.
func (rn *Runner) setRequests(ctx context.Context, name string, views []actor.View) (requests []*actorKeys, err error) {
	d := rn.catalog.Stored(name)
	if d.Name == "" {
		return nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
	}
	queries, err := rn.catalog.PlanFor(&d, true)
	if err != nil {
		return nil, err
	}
	tables := map[*sql.Query][]actorKeys{} // by partition
	for i := range views {
		var entry actor.Entry
		node, err := sql.FindActor(queries, views[i].Actor)
		if err == nil {
			entry, err = views[i].Entry(node.Actor())
		}
		if err != nil {
			return nil, fmt.Errorf("pipeline %q: %w%.0w", name, err, device.ErrArgument)
		}
		if tables[node] == nil {
			tables[node] = rn.partsOfActor(&d, node, ActorQuery{})
		}
		m := &tables[node][ActorPartition(node.Actor(), entry.Tuple, int32(len(tables[node])))]
		if m.Source == rn.Topics.DeviceLog {
			if err := rn.checkDeviceOf(ctx, &views[i], node.Actor()); err != nil {
				return nil, err
			}
		}
		if len(m.Set) == 0 {
			requests = append(requests, m)
		}
		m.Set = append(m.Set, entry)
	}
	return requests, nil
}

// checkDeviceOf returns an error unless the device of a key exists. A device that is created later would
// start without state.
func (rn *Runner) checkDeviceOf(ctx context.Context, v *actor.View, op *sql.Actor) error {
	values, _ := v.Values(op) // Entry has checked the key
	id := &values[op.Device]
	if id.Kind() != windows.String {
		return fmt.Errorf("the device ID in the key %.100s must be a JSON string%.0w", v.Key, device.ErrArgument)
	}
	if err := device.ValidID(id.Str()); err != nil {
		return fmt.Errorf("the key %.100s has no valid device ID: %w", v.Key, err)
	}
	_, err := rn.CurrentTwin(ctx, device.Ref{Device: id.Str()})
	if errors.Is(err, device.ErrNotFound) {
		return fmt.Errorf("the device of the key %.100s does not exist; create the device first, or leave out the key%.0w", v.Key, device.ErrArgument)
	}
	return err
}

func (c *pipelinesCore) setKeys(t *pipelines.ActorTable, m *actorKeys) error {
	now, clock := windows.TickOf(c.runner.Group.Clocks().Stamp), c.ActorClock(t)
	for _, entry := range m.Set {
		if err := t.Set(entry, now, clock, m.Page.Since); err != nil {
			return err
		}
	}
	return nil
}
