package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
)

// A write to a sensor waits in its gateway's queue, and must not outlive the sensor's assignment: nobody could
// see or withdraw the write, and the name may belong to another group by then. The settings and the queue
// cannot change in one transaction. So each change cleans the queue afterwards, and [Store.Run] repeats that
// for all gateways, which covers a crash in between and a write that was on its way.

// ErrWritesRemain marks the error of a change that is stored, but may have left writes in a gateway's queue.
var ErrWritesRemain = errors.New("writes may remain")

func hubItself() device.Audit { return device.Audit{Actor: "sensors"} }

// Key returns the value of [device.Sensor.Assignment].
func (a Assignment) Key() string { return a.Generation + "/" + a.Name }

// change is [Store.transact] for a change that may end assignments.
func (s *Store) change(ctx context.Context, by device.Audit, entriesOf func(*index) ([]settings.Entry, error)) error {
	var gateways []string
	err := s.transact(ctx, func(x *index) ([]settings.Entry, error) {
		entries, err := entriesOf(x)
		for _, e := range entries {
			if a := x.sensors.get(strings.TrimPrefix(e.Key, devicePrefix)); a != nil && a.Generation != "" {
				gateways = append(gateways, a.Via)
			} else if r := x.rules[strings.TrimPrefix(e.Key, rulePrefix)]; r != nil && r.pattern != nil {
				gateways = append(gateways, r.Via)
			}
		}
		return entries, err
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return err
	}
	slices.Sort(gateways)
	for _, id := range slices.Compact(gateways) {
		if failure := s.dropOrphans(ctx, id, by); failure != nil {
			err = fmt.Errorf("the queue of %s may still have writes to its former sensors: %w; check it with 'gemello command list', and empty it with 'gemello command purge'%.0w", id, failure, ErrWritesRemain)
		}
	}
	return err
}

// dropAllOrphans cleans the queues of as many gateways as it can within a second, in a random order.
func (s *Store) dropAllOrphans(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	x, gateways := s.latest(), map[string]bool{}
	for g := range x.byGateway {
		gateways[g.id] = true
	}
	for g := range x.gateways { // assignments outlive their rule
		gateways[g.id] = true
	}
	for id := range gateways {
		if ctx.Err() == nil {
			_ = s.dropOrphans(ctx, id, hubItself()) // the next round tries again
		}
	}
}

// dropOrphans withdraws the writes in a gateway's queue whose assignments have ended.
func (s *Store) dropOrphans(ctx context.Context, gatewayID string, by device.Audit) error {
	if IsLogin(gatewayID) { // has no queue
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	ref := device.Ref{Device: gatewayID}
	queue, err := s.node.Commands(ctx, ref) // far cheaper than the notes, and usually empty
	if len(queue) == 0 {
		return unlessGone(err)
	}
	notes, err := s.node.Wanted(ctx, ref)
	if err != nil {
		return unlessGone(err)
	}
	// The assignments must be newer than the notes, or a new sensor's write would look like an orphan.
	if err := s.node.SharedSettings().CatchUpShared(ctx); err != nil {
		return err
	}
	s.latest()
	for _, w := range notes {
		a, assigned := s.AssignmentOf(w.Sensor)
		if w.Sensor == "" || w.Queued == nil || (assigned && a.Via == gatewayID && a.Key() == w.Assignment) {
			continue
		}
		orphan := device.Wanted{Field: w.Field, Value: w.Value, Sensor: w.Sensor, Sequence: w.Sequence}
		by.Fields = string(rest.Marshal(device.FieldChange{Withdraw: true, Fields: []device.Wanted{orphan}}))
		if _, err := s.node.ChangeWanted(ctx, ref, by); unlessGone(err) != nil {
			return err
		}
	}
	return nil
}

// unlessGone returns nil if an error says that the gateway or the message no longer exists.
func unlessGone(err error) error {
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrPrecondition) {
		return nil
	}
	return err
}
