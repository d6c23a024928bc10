package actors

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/device"
)

// step does what the rules say.
func (o *owners) step() {
	o.stepping.Lock()
	defer o.stepping.Unlock()
	if o.stopping {
		return
	}
	now, timeout := o.since(), o.peers.FailureTimeout()
	o.mu.Lock()
	o.table.SetFailureTimeout(timeout)
	due := o.table.Steps(now, o.warm)
	copies := make([]bool, o.node.options.Partitions)
	for p := range copies {
		copies[p] = o.table.KeepsCopy(int32(p), now)
	}
	o.mu.Unlock()
	for _, s := range due {
		if s.AskFrom == "" {
			o.node.logger.Info("taking over a partition", "partition", s.Partition)
			o.node.devices.Gather(s.Partition)
			o.tellAll(s.Partition, &takePartition{})
			o.node.group.Take(s.Partition)
			continue
		}
		o.work.Go(func() error {
			o.askFor(s)
			return nil
		})
	}
	// After the partitions that are taken, whose copies go on.
	for p, wanted := range copies {
		o.node.group.Copy(int32(p), wanted)
	}
}

// tellAll sends a message about a partition to all members.
func (o *owners) tellAll(p int32, m any) {
	o.mu.Lock()
	members := o.members
	o.mu.Unlock()
	for _, other := range members {
		if other.Process != o.node.life {
			if err := o.node.tellProcess(other.Process, p, 0, m); err != nil {
				o.node.logger.Debug("cannot notify another node of a partition change", "partition", p, "process", other.Process, "err", err)
			}
		}
	}
}

// takenBy gives way to a process that takes a partition, unless it comes later in rank.
func (o *owners) takenBy(p int32, process string) {
	var yields bool
	o.change(func() { yields = o.table.TakenBy(p, process, o.since()) })
	if yields {
		o.leave(p)
	}
}

// warm reports whether a move of a partition to this process would be short.
func (o *owners) warm(p int32) bool { return o.node.options.Standbys == 0 || o.node.group.Warm(p) }

// leave ends the cores of a partition, which release it if it is still this process's.
func (o *owners) leave(p int32) {
	o.mu.Lock()
	busy := o.leaving[p]
	o.leaving[p] = true
	o.mu.Unlock()
	if busy {
		return
	}
	o.work.Go(func() error {
		o.node.group.Leave(p)
		o.node.cluster.Retire(p)
		o.node.devices.StopGathering(p)
		o.change(func() {
			o.table.Released(p)
			delete(o.leaving, p)
		})
		return nil
	})
}

// askFor asks the owner of a partition to release it.
func (o *owners) askFor(s placement.Step) {
	ctx, cancel := context.WithTimeout(o.node.ctx, moveWithin)
	defer cancel()
	if _, err := o.node.askProcess(ctx, s.AskFrom, s.Partition, 0, &releasePartition{}); err != nil {
		o.node.logger.Debug("cannot request a partition from its current owner", "partition", s.Partition, "process", s.AskFrom, "err", err)
		if errors.Is(err, device.ErrBusy) {
			o.change(func() { o.table.Refused(s.Partition, o.since()) })
		}
	}
}

// release gives a partition up because the process that should have it asks.
func (o *owners) release(p int32) error {
	o.mu.Lock()
	refused := !o.table.Taken(p) || len(o.leaving) >= maxReleases
	o.mu.Unlock()
	if refused {
		return fmt.Errorf("cannot hand over partition %d to another node now, because this node does not own the partition or is already handing over too many partitions%.0w", p, device.ErrBusy)
	}
	if o.node.group.HasOnlyCopy(p) {
		return fmt.Errorf("cannot hand over partition %d to another node until the state of its pipelines has a snapshot%.0w", p, device.ErrBusy)
	}
	if err := o.node.devices.MayMove(p); err != nil {
		return err
	}
	o.node.logger.Info("handing over a partition to its assigned node", "partition", p)
	o.leave(p)
	return nil
}

// releaseAll ends the cores of all partitions and waits for them. The node takes no partition
// afterward, not even from another node that stops at the same time.
func (o *owners) releaseAll() {
	o.stepping.Lock()
	o.stopping = true
	o.stepping.Unlock()
	var all sync.WaitGroup
	for _, p := range o.node.group.Tenures() {
		all.Go(func() { o.node.group.Leave(p) })
	}
	all.Wait()
}
