package streams

import (
	"context"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
)

// ModuleOutputPrefix begins the output topics of all pipeline modules on a gateway. The name of the
// module, a dot and the name of the output follow.
func ModuleOutputPrefix(hub string) string { return eventlog.HubTopic(hub, "edge-output.") }

// NotePublished says that the rows of a module's output topic before a position are in the device log.
func (rn *Runner) NotePublished(topic string, position int64) { rn.published.store(topic, position) }

// addRoutes notes the topics that routes write. On a gateway, a route from the output of a pipeline
// module makes that module a writer of the route's topic.
func (rn *Runner) addRoutes(c *chains, all []*output) {
	plan := rn.Routing()
	for _, topic := range plan.Routing.Topics() {
		c.routed[topic] = true
	}
	if plan.Gateway == nil {
		return
	}
	for _, r := range plan.Gateway.Routes {
		from, found := r.Source, false
		for _, o := range all {
			rest, ok := strings.CutPrefix(o.query.Into, ModuleOutputPrefix(rn.Hub))
			module, name, _ := strings.Cut(rest, ".")
			if ok && strings.EqualFold(module, from.Module) && (from.Output == "" || strings.EqualFold(name, from.Output)) {
				c.writers[r.Topic], found = append(c.writers[r.Topic], o), true
			}
		}
		c.routed[r.Topic] = c.routed[r.Topic] || !found
	}
}

// relay takes the progress of a pipeline module along the way of its rows: from its output topics into
// the device log, and from there into the input of the next module. It carries one value at a time.
type relay struct {
	progress  pipelines.WriterProgress
	outputs   catalog.LogRanges // their ends after progress was read; nil: the relay is free
	deviceLog catalog.LogRanges // its end after those rows were published
}

// pass takes a progress if the relay is free. If the rows of the progress that it carries have all been
// routed, it stores that progress in p and reports true.
func (r *relay) pass(ctx context.Context, rn *Runner, writers []*output, p *pipelines.WriterProgress) (bool, error) {
	if r.outputs == nil {
		*r = relay{*p, catalog.LogRanges{}, catalog.LogRanges{}}
	}
	for _, w := range writers {
		position := rn.published.load(w.query.Into)
		if done, err := rn.hasRead(ctx, r.outputs, w.query.Into, position); !done {
			return false, err
		}
	}
	hosts := rn.Group.All()
	i := slices.IndexFunc(hosts, func(h *host.Host) bool { return h.Kind == host.KindDevices && h.Committed() != nil })
	if i < 0 {
		return false, nil
	}
	done, err := rn.hasRead(ctx, r.deviceLog, rn.Topics.DeviceLog, hosts[i].Committed().Offset)
	if done {
		*p, r.outputs = r.progress, nil
	}
	return done, err
}

// hasRead reports whether the only partition of a topic has no record between a position and its end in ends.
func (rn *Runner) hasRead(ctx context.Context, ends catalog.LogRanges, topic string, position int64) (bool, error) {
	end, err := ends.Of(ctx, rn.Log, topic)
	if err != nil {
		return false, err
	}
	unread, err := rn.Log.FirstMatch(ctx, topic, 0, position, end[0].High, func(*eventlog.Record) bool { return true })
	return unread == nil && err == nil, err
}
