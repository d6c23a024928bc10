package hub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/clusterwatch"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/persistence/eventlog"
)

// seeStatus ends a cause whose error is left out of the health checks.
const seeStatus = "; gemello status shows the error"

// healthAdapter tells how the cores and the intake fare.
type healthAdapter struct{ n *nodeServers }

var _ api.Health = healthAdapter{}

func (h healthAdapter) Components() []api.Component {
	list := []api.Component{h.n.Env.Drain.component(h.n.started)}
	if err := h.n.node.IntakeError(); err != nil {
		list = append(list, api.Component{
			Name: "intake", State: api.Unavailable, Critical: true, Cause: "the log does not accept writes" + seeStatus, Detail: err.Error(),
			Impact: "device messages are not acknowledged", Next: "check the log's disk space, its brokers and the node's permissions",
		})
	}
	report := h.n.watch.Report()
	list = append(list, report.Components()...)
	list = append(list, h.n.Env.Listeners.Devices.Files.Component(time.Now()), h.n.memory.Component(h.n.started))
	list = append(list, h.n.memory.DeviceComponents(h.n.node.DeviceLoad(), h.n.Env.Clock.Now())...)
	list = append(list, h.cores(report)...)
	list = append(list, h.stateComponents()...)
	list = append(list, h.n.bridges.Components()...)
	list = append(list, h.n.features.health()...)
	if leaders := h.n.leading.Leaders(); len(leaders) > 0 {
		list = append(list, api.Component{Name: "leaders", State: api.Available, Detail: strings.Join(leaders, ", ")})
	}
	list = append(list, h.n.Env.Listeners.AwaitedComponents()...)
	for _, m := range h.n.Env.Listeners.Missing {
		list = append(list, m.Component())
	}
	list = append(list, h.n.uploadsComponents()...)
	list = append(list, h.n.setbacks.Components(h.n.node.SharedSettings())...)
	list = append(list, h.n.holds.Components()...)
	list = append(list, widenedComponents(h.n.log)...)
	list = append(list, clockComponent(h.n.Env.Clock))
	list = append(list, certificateComponents(h.n.Env.Identity.Concerns())...)
	return append(list, certificateComponents(h.n.cas.Concerns(h.n.Env.Clock.Now()))...)
}

// cores returns a component for each core that this node runs.
func (h healthAdapter) cores(report *clusterwatch.Report) []api.Component {
	var answering []bool
	others := h.n.node.HasOthers()
	if !report.NoLog() { // without the log no core answers, and asking would only take time
		answering = h.n.coreProbe.Answers(h.n.node.Answering, others)
	}
	var list []api.Component
	for _, s := range h.n.node.Statuses() {
		// The missing log outweighs the core's own state and cause.
		if report.NoLog() {
			s.State = "waiting"
			s.Cause = ""
			c := coreComponent(&s, others, report.HadOthers)
			c.Cause += ": " + clusterwatch.NoLogCause
			list = append(list, c)
			continue
		}

		if s.State == "running" && s.Kind == host.KindDevices && !answering[s.Partition] {
			s.State = "catching up"
		}
		list = append(list, coreComponent(&s, others, report.HadOthers))
	}
	return list
}

// coreComponent shows a core. others says that the hub has other nodes that stay, hadOthers that
// it has had any since this node started.
//
// Among several nodes partitions move, and calls wait for them, so no core makes a node not
// ready. The last node, too, stays ready while it recovers the partitions of those that have
// left or died: load balancers have no other. Only a broken core counts against it.
func coreComponent(s *host.Status, others, hadOthers bool) api.Component {
	c := api.Component{Name: s.Kind + " " + s.Core, Since: s.Since, State: api.Available, Critical: s.Kind == host.KindDevices && !others}
	switch s.State {
	case "running":
	case "starting", "recovering", "catching up":
		c.State, c.Cause, c.Critical = api.Degraded, s.State, c.Critical && !hadOthers
		c.Impact = fmt.Sprintf("partition %d is not serving requests yet", s.Partition)
		if s.Cause != "" {
			c.Detail = s.State + ": " + s.Cause
		}
	default:
		c.State, c.Cause = api.Unavailable, s.State
		if s.Cause != "" {
			c.Cause, c.Detail = s.State+seeStatus, s.State+": "+s.Cause
		}
		c.Impact = fmt.Sprintf("partition %d of %s is not being processed", s.Partition, s.Source)
		c.Next = "fix the cause; the node retries automatically"
	}
	return c
}

// statusAdapter shows the node.
type statusAdapter struct{ n *nodeServers }

var _ api.NodeStatus = statusAdapter{}

func (a statusAdapter) Status(ctx context.Context) (api.Status, error) {
	n, report := a.n, a.n.watch.Report()
	s := api.Status{
		Version: n.Env.Version, Node: n.Env.Node, Hub: n.cfg.Hub, Started: n.started.UTC(), Hostnames: n.cfg.Hostnames,
		Listeners: map[string]string{}, Members: clusterwatch.Members(n.node), Absent: report.Absent(),
		Bridges: n.bridges.Status(), Program: program(), Data: n.Env.Data.Path, Edge: n.Env.IsGateway(),
		GenericMQTT: n.cfg.MQTT.AcceptsGeneric(),
	}
	load := n.node.DeviceLoad()
	s.NodeDevices = &api.NodeDevices{Connected: load.Connected, Limit: load.Limit}
	for _, l := range n.Env.Listeners.All {
		if addrs := l.Addrs(); len(addrs) > 0 {
			s.Listeners[l.Name] = addrs[0]
		}
	}
	for _, h := range n.node.Statuses() {
		s.Cores = append(s.Cores, api.CoreStatus{
			Core: h.Core, Topic: h.Source, Partition: h.Partition, Offset: h.Committed, Lag: h.Lag,
			Owner: n.Env.Node, State: h.State, Cause: h.Cause,
		})
	}
	// The two are asked side by side, so that neither is blamed for the time that the other took.
	ctx, cancel := context.WithTimeout(ctx, statusWithin)
	defer cancel()
	var devicesErr, topicsErr error
	var both sync.WaitGroup
	both.Go(func() { s.Devices, devicesErr = a.devices(ctx, report) })
	s.Topics, topicsErr = a.topics(ctx, report)
	both.Wait()
	s.Unknown = map[string]string{}
	for member, err := range map[string]error{"devices": devicesErr, "topics": topicsErr} {
		if err != nil {
			s.Unknown[member] = err.Error()
		}
	}
	return s, nil
}

// statusWithin bounds the wait for the log and the partitions when neither is known to be broken.
const statusWithin = 5 * time.Second

var errNoLog = outage.ErrUnreachable

// devices counts the devices of all partitions, or says why it cannot.
func (a statusAdapter) devices(ctx context.Context, report *clusterwatch.Report) (*api.DeviceCounts, error) {
	if err := report.Err(); err != nil {
		return nil, err
	}
	d, err := a.n.node.Statistics(ctx)
	if err != nil {
		// The watch may have found the cause meanwhile.
		return nil, cmp.Or(a.n.watch.Report().Err(), errors.New("a partition did not respond because it is recovering or moving to another node; try again shortly"))
	}
	return &api.DeviceCounts{Total: d.Total, Disabled: d.Disabled, Connected: d.Connected}, nil
}

// topics returns the sizes of the hub's topics, or says why it cannot.
func (a statusAdapter) topics(ctx context.Context, report *clusterwatch.Report) ([]api.TopicStatus, error) {
	if report.NoLog() {
		return nil, errNoLog
	}
	var list []api.TopicStatus
	for _, t := range []string{eventlog.TopicDeviceLog, eventlog.TopicEvents, eventlog.TopicDeadLetter, eventlog.TopicLate} {
		name := eventlog.HubTopic(a.n.cfg.Hub, t)
		offsets, err := a.n.log.Offsets(ctx, name)
		if err != nil && !errors.Is(err, errNoLog) && (ctx.Err() != nil || errors.As(err, new(net.Error))) {
			return nil, fmt.Errorf("%w: %w", errNoLog, err)
		}
		if err != nil {
			return nil, err
		}
		ts := api.TopicStatus{Topic: name, Partitions: int32(len(offsets))}
		for p, o := range offsets {
			ts.Records += a.n.log.Gaps(name, p).Count(o.Start, o.High)
		}
		list = append(list, ts)
	}
	return list, nil
}

var errLogOutage = fmt.Errorf("%w; check that the brokers in log.kafka are running and that the node can reach them%.0w", errNoLog, device.ErrUnavailable)

// logOutage returns the check by which requests learn what the status says about the log. It returns
// nil for the embedded log.
func (n *nodeServers) logOutage() outage.Check {
	if len(n.cfg.Log.Kafka) == 0 {
		return nil
	}
	return func() error {
		if n.watch.Report().NoLog() {
			return errLogOutage
		}
		return nil
	}
}
