package hub

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/cluster"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/hub/config"
)

// startActors makes the place of the device actors of this process.
func startActors(n actors.ClusterNeeds) (actors.Cluster, error) {
	return cluster.Start(cluster.Options{
		Members: n.Members, Partitions: n.Partitions, DeviceProps: deviceactor.Props(n.Devices), MaxActivations: n.MaxActors,
		Now: n.Now, Logger: n.Logger, Registerer: n.Registerer,
	})
}

// joinHub returns what joins the other processes of the hub; nil for a node that has the
// hub for itself.
func joinHub(cfg *config.Config, env *Env, registry prometheus.Registerer) func(actors.PeerNeeds) (actors.Peers, error) {
	if cfg.Cluster.Listen == "" {
		return nil
	}
	return func(n actors.PeerNeeds) (actors.Peers, error) {
		o := peers.Options{
			Hub: n.Hub, Self: n.Self, Listen: cfg.Cluster.Listen, Advertise: cfg.Cluster.Advertise, Key: env.HubKey,
			Known:  func() []string { return slices.Concat(cfg.Cluster.Join, n.Known()) },
			Handle: n.Handle, Link: n.Link, Now: env.Clock.Now, Logger: env.Logger, Registerer: registry,
			FailureTimeout: time.Duration(cfg.Cluster.FailureTimeout), Network: env.Network,
		}
		if env.Cuts != nil {
			o.Dial, o.MayPacket = env.Cuts.DialContext, env.Cuts.MayPacket
		}
		p, err := peers.Start(o)
		if err != nil {
			return nil, config.Usagef("cluster.listen: %v", err)
		}
		if env.Peers != nil {
			return env.Peers(p), nil
		}
		return p, nil
	}
}
