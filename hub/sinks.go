package hub

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/delivery"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/definition"
)

// openSinks creates the manager of the sinks, and applies the sinks of the configuration. The
// caller calls release after the manager has stopped.
func (n *nodeServers) openSinks(ctx context.Context) (release func(), err error) {
	// With the node's appender, a flood of dead letters would delay the messages of devices.
	appender, err := n.log.NewAppender(eventlog.AppenderOptions{MaxRecords: 10_000, MaxBytes: 8 << 20})
	if err != nil {
		return nil, err
	}
	o := delivery.Options{
		Hub: n.cfg.Hub, NodeName: n.Env.Node, Node: n.node, Log: n.log, Appender: appender, Sealer: n.sealer,
		Build: newSinkKinds(n, appender).build, FindTopic: topicsAdapter{log: n.log, hub: n.cfg.Hub}.Find,
		Now: n.Env.Clock.Now, Logger: n.Env.Logger, Registerer: n.registry,
	}
	if !n.log.Remote() {
		o.LogBytes = int64(n.cfg.Log.RetentionBytes)
	}
	if n.sinks, err = delivery.New(o); err == nil {
		err = n.applySinks(ctx)
	}
	if err != nil {
		appender.Close()
		return nil, err
	}
	return appender.Close, nil
}

// applySinks makes the sinks of the configuration those of the hub. Other sinks stay.
func (n *nodeServers) applySinks(ctx context.Context) error {
	all, err := n.cfg.ReadSinks()
	if err != nil {
		return err
	}
	s, err := openSections(n.cfg, n.Env)
	if err != nil {
		return err
	}
	return s.apply("sinks", all, func(whole bool) error {
		if !whole {
			all = slices.DeleteFunc(all, func(d definition.Sink) bool { return n.node.Setting(settings.Sink+d.Name) != nil })
		}
		for _, d := range all {
			if err := n.sinks.Configure(ctx, d); errors.Is(err, device.ErrArgument) {
				return config.Usagef("sinks: cannot apply sink %s: %v", d.Name, err)
			} else if err != nil {
				return err
			}
		}
		return nil
	})
}
