package hub

import (
	"context"
	"errors"

	actor "github.com/oklog/run"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/bridges"
	"github.com/gemello/gemello/hub/clusterwatch"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// openBackground prepares the work that a node does without a client.
func (n *nodeServers) openBackground(ctx context.Context) (err error) {
	n.blobJobs = n.newBlobJobs()
	n.bridges, err = bridges.New(ctx, bridges.Options{
		Config: n.cfg, Node: n.node, NodeName: n.Env.Node, Network: n.Env.Network, Now: n.Env.Clock.Now, Logger: n.Env.Logger, Registerer: n.registry,
	})
	if err != nil {
		return err
	}
	if err := n.writes.do(ctx, n.noteConfigured); err != nil {
		return err
	}
	if err := n.features.configure(ctx, n.writes); err != nil {
		return err
	}
	n.watch = clusterwatch.New(n.Env.Logger)
	n.watch.Register(n.registry)
	n.pressure = &topicadmin.PressureWatch{Log: n.log, Node: n.node, Hub: n.cfg.Hub}
	n.holds = topicadmin.HoldWatch{Log: n.log, Used: n.node.UsedTopics}
	n.registry.MustRegister(n.setbacks.Collector(n.node.SharedSettings()))
	n.figures = n.newFigures()
	return nil
}

// addBackground runs that work. The first task that returns stops the node.
func (n *nodeServers) addBackground(g *actor.Group, s *service, in *intake, admin *api.Admin) {
	ctx, stop := s.Context, func(error) { s.end() }
	tasks := []func(context.Context){
		func(ctx context.Context) {
			n.warnOfTags(ctx)
			<-ctx.Done()
		},
		func(ctx context.Context) { in.filters.follow(ctx, in.recheckAddresses) },
		func(ctx context.Context) {
			ticker := pause.NewTicker(ctx, certificateCheck)
			defer ticker.Stop()
			n.cas.Watch(ctx, ticker.C)
		},
		n.policies.Follow, admin.Run, n.watchCluster, n.pressure.Run, n.holds.Run, n.figures.Run, n.files.Run, n.bridges.Run, n.leading.Run,
	}
	for _, task := range append(tasks, n.features.tasks()...) {
		g.Add(func() error { task(ctx); return nil }, stop)
	}
	g.Add(func() error {
		err := n.node.Wait(ctx)
		if n.log.Remote() && errors.Is(err, eventlog.ErrOffsetOutOfRange) { // the reader of the settings has noticed a setback first
			n.log.HaltCommits()
			return errors.Join(setback.ErrRestart, err)
		}
		return err
	}, stop)
	g.Add(func() error { return n.watchSetbacks(ctx) }, stop)
	g.Add(func() error { return n.blobJobs.Run(ctx) }, stop)
	g.Add(func() error { return n.writes.finish(ctx) }, stop)
	if n.role.Run != nil {
		g.Add(func() error { return n.role.Run(ctx) }, stop)
	}
}

// watchSetbacks runs the node's [setback.Watch].
func (n *nodeServers) watchSetbacks(ctx context.Context) error {
	runs := func(p int32) bool { return n.node.Runs(p % n.node.Partitions()) } // a topic may have more partitions than the hub
	return n.setbacks.Run(ctx, n.node.SharedSettings(), runs, func() (inputs []string) {
		for _, f := range n.node.Catalog.Flows() {
			inputs = append(inputs, f.From)
		}
		return inputs
	})
}

// watchCluster runs the node's [clusterwatch.Watch].
func (n *nodeServers) watchCluster(ctx context.Context) {
	n.watch.Run(ctx, n.cfg, n.node, n.log, n.Env.Clock.Now)
}
