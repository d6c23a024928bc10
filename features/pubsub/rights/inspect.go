package rights

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/users"
)

// inspectTimeout keeps a partition that is down from holding up an answer about rules.
const inspectTimeout = 2 * time.Second

// Listed is a rule as people see it.
type Listed struct {
	*rules.Stored
	Problem string // why the rule has no effect; "" if it has, or if that is unknown
}

// Rules returns all rules, including those that another node has just added.
func (k *Keeper) Rules(ctx context.Context) ([]Listed, error) {
	if err := k.o.Settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("cannot list the MQTT rules: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	all := k.rules.Get()
	list, _ := fanout.Gather(int32(len(all)), func(i int32) (Listed, error) { return Listed{all[i], k.problemOf(ctx, all[i])}, nil })
	return list, nil
}

func (k *Keeper) problemOf(ctx context.Context, r *rules.Stored) string {
	if r.Err != nil {
		return r.Err.Error()
	}
	if r.Devices != "" {
		return ""
	}
	who := principalOf(r.Subject)
	switch client, err := k.find(ctx, who); {
	case errors.Is(err, ingest.ErrUnauthorized):
		return fmt.Sprintf("the %s was deleted", who.Kind)
	case err == nil && client.Generation != r.Generation:
		return fmt.Sprintf("the %s was deleted and created again; add the rule again to give it to the new %[1]s", who.Kind)
	}
	return ""
}

// Warnings returns the effects of a rule that its author may not expect.
func (k *Keeper) Warnings(ctx context.Context, r *rules.Rule) (warnings []string) {
	if a, ok := k.o.Users().Find(r.User); ok && a.May(users.Operate) {
		warnings = append(warnings, fmt.Sprintf("the rule changes nothing for %s, because an %s may use all topics; to limit an application, create its user as a viewer", a.Name, a.Role))
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	policy := k.refresh()
	var levels []string
	for _, filter := range slices.Concat(r.Publish, r.Subscribe) {
		level, _, _ := strings.Cut(filter, "/")
		if slices.Contains(levels, level) || !policy.Reserves(level) || device.ValidID(level) != nil {
			continue
		}
		levels = append(levels, level)
		client, err := k.find(ctx, bus.Principal{Kind: bus.Device, Name: level})
		if err != nil || client.Disabled {
			continue
		}
		// Only a filter that ends with # matches this topic's last level.
		a, below := policy.Access(&client), level+"/\x00/\x00"
		if !a.Allows(rules.Publish, below) || !a.Allows(rules.Subscribe, below) {
			warnings = append(warnings, fmt.Sprintf("the device %s no longer has %[1]s/# by default, because a rule begins with its ID; if the device uses those topics, add a rule for it", level))
		}
	}
	return warnings
}

// Explain says whether a device or a user may publish and subscribe to a topic, and why. clientID
// matters only for a shared login, and may be empty.
func (k *Keeper) Explain(ctx context.Context, s rules.Subject, clientID, topic string) (publish, subscribe rules.Decision, err error) {
	if !s.IsOne() {
		return publish, subscribe, fmt.Errorf("%w: specify either a device or a user or a shared login", device.ErrArgument)
	}
	if err := cmp.Or(s.Check(), bus.CheckTopic(topic)); err != nil {
		return publish, subscribe, fmt.Errorf("%w: %s", device.ErrArgument, err.Error())
	}
	if err := k.o.Settings.CatchUpShared(ctx); err != nil {
		return publish, subscribe, fmt.Errorf("cannot read the MQTT rules: %w", err)
	}
	client, err := k.findSubject(ctx, s)
	if err != nil {
		return publish, subscribe, err
	}
	client.ClientID = clientID
	g, err := k.register(ctx, client, nil)
	if err != nil {
		return publish, subscribe, err
	}
	defer g.Release()
	policy, client := g.snapshot()
	return policy.Explain(&client, rules.Publish, topic), policy.Explain(&client, rules.Subscribe, topic), nil
}
