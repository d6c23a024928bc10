package routing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Routing returns the routing of the settings.
func (rt *Router) Routing() (devices.Routing, error) {
	p, err := rt.routingSetting()
	if err != nil {
		return devices.Routing{}, err
	}
	return p.Routing, nil
}

// ChangeRouting lets change alter the routing and returns when all cores route by the new
// one. The error is change's, or wraps devices.ErrRouting
// when the result is invalid. An endpoint that was suspended is tried again.
func (rt *Router) ChangeRouting(ctx context.Context, action, object string, a device.Audit, change func(*devices.Routing) error) error {
	return rt.TransactRouting(ctx, action, object, a, func(r *devices.Routing, _ map[string][]byte) ([]settings.Entry, error) { return nil, change(r) })
}

// TransactRouting is [Router.ChangeRouting] for a change that also reads and writes other settings.
func (rt *Router) TransactRouting(ctx context.Context, action, object string, a device.Audit, change func(*devices.Routing, map[string][]byte) ([]settings.Entry, error)) error {
	err := rt.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		old := values[Setting]
		var r devices.Routing
		if old != nil {
			if err := json.Unmarshal(old, &r); err != nil {
				return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", Setting, err)
			}
		}
		before := rt.topicsOf(&r)
		others, err := change(&r, values)
		if err != nil {
			return nil, err
		}
		r = r.Canonical()
		if err := r.Validate(rt.Limits, rt.Hub+"."); err != nil {
			return nil, err
		}
		for _, topic := range rt.topicsOf(&r) {
			if slices.Contains(before, topic) {
				continue // an earlier release may have accepted the name
			}
			if err := rt.checkNewTopic(ctx, topic); err != nil {
				return nil, fmt.Errorf("%w: a route cannot write to topic %s: %w; choose another name", devices.ErrRouting, topic, err)
			}
			if err := rt.Log.CheckWrite(ctx, topic); err != nil {
				return nil, err
			}
		}
		v, err := json.Marshal(&r)
		if err != nil {
			return nil, err
		}
		e := settings.Entry{Key: Setting, Value: v}
		switch {
		case string(v) != string(old):
			e.Audit = &device.SettingChange{Setting: Setting, Action: action, Object: object, Audit: a}
		case rt.Registry.Alone():
			return others, nil
		}
		return append(others, e), nil // also without a change: other nodes try their suspended endpoints again
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return err
	}
	rt.mu.Lock()
	clear(rt.rejected)
	rt.mu.Unlock()
	rt.seen.Forget()
	if err := rt.Reconcile(ctx); err != nil {
		return err
	}
	if rt.Changed != nil {
		defer rt.Changed(ctx)
	}
	return rt.awaitRouting(ctx)
}

// awaitRouting waits until the cores that run have switched to the routing.
func (rt *Router) awaitRouting(ctx context.Context) error {
	_, version := rt.Settings.Versioned(Setting)
	return fanout.Each(ctx, rt.Registry.Partitions(), func(ctx context.Context, p int32) error {
		for {
			yes, err := rt.isRoutingAt(ctx, &isRouting{p, version})
			if yes || errors.Is(err, device.ErrUnavailable) {
				return nil // a core that starts later uses the plan
			}
			if err != nil && !errors.Is(err, device.ErrBusy) {
				return err
			}
			if !pause.For(ctx, 5*time.Millisecond) {
				return ctx.Err()
			}
		}
	})
}

// topicsOf returns the topics that the router creates for the endpoints of r.
func (rt *Router) topicsOf(r *devices.Routing) []string {
	topics := r.Topics()
	for _, hook := range r.Hooks() {
		topics = append(topics, rt.webhookPrefix()+hook)
	}
	return topics
}

// checkNewTopic checks the topic of a new endpoint. The topic of a webhook is meant to be the hub's own.
func (rt *Router) checkNewTopic(ctx context.Context, topic string) error {
	if strings.HasPrefix(topic, rt.webhookPrefix()) {
		return eventlog.CheckNewTopic(topic, func(string) bool { return false })
	}
	if rt.Settings.IsAlarmTopic(topic) {
		return errors.New("only the hub's alarm rules write to that topic")
	}
	return rt.Log.CheckNewTopic(ctx, rt.Hub, topic)
}
