package actors

import (
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/device"
)

// startDeviceActors creates the device actors' system, and the cluster that keeps the actors.
func (n *Node) startDeviceActors() (err error) {
	n.cluster, err = n.options.Cluster(ClusterNeeds{
		Members:    n.members(),
		Partitions: func(entity string) int32 { return n.PartitionOf(device.ParseRef(entity).Device) },
		Devices:    func() *deviceactor.System { return n.devices },
		MaxActors:  n.options.MaxActors,
		Now:        n.now,
		Logger:     n.logger,
		Registerer: n.options.Registerer,
	})
	if err != nil {
		return err
	}

	o := deviceactor.Options{
		Registry: n.Registry, Mailboxes: n.cluster, Codec: n.codec, Node: n.options.Node, Process: n.life,
		CommandLock: n.options.Commands.Lock, MoveWithin: moveWithin,
		DeviceLimit: n.options.DeviceLimit, TopicsReady: n.TopicsReady,
		Now: n.now, Logger: n.logger, Pools: n.options.Pools, Registerer: n.options.Registerer,
	}
	if n.owners != nil {
		o.Owners = n.owners
	}

	n.devices = deviceactor.New(n.ctx, o)
	n.Connections = n.devices.Connections
	n.Caller = n.devices.Caller
	return nil
}

// TellOwner sends a message to a partition's owner if it can be reached now.
func (o *owners) TellOwner(p int32, m any) error {
	o.mu.Lock()
	process, claim := o.table.Owner(p)
	live := o.table.Live(process)
	o.mu.Unlock()
	if !live {
		return device.ErrUnavailable
	}
	return o.node.postProcess(process, p, claim, m)
}

// TellProcess sends a message with the claim of a partition's owner. The receiver drops the message if it
// knows a newer owner.
func (o *owners) TellProcess(process string, p int32, m any) error {
	_, claim := o.ownerNow(p)
	return o.node.postProcess(process, p, claim, m)
}

// HasSteppedAside is [Node.SteppedAside] without the cause.
func (o *owners) HasSteppedAside() bool {
	_, aside := o.node.SteppedAside()
	return aside
}

// processesWithSessions returns the members that devices may be connected to.
func (o *owners) processesWithSessions() []string {
	o.mu.Lock()
	defer o.mu.Unlock()

	processes := make([]string, 0, len(o.members))
	for _, m := range o.members {
		if !o.table.HasSteppedAside(m.Process) {
			processes = append(processes, m.Process)
		}
	}
	return processes
}
