package hub

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/ipfilter"
)

// ipFilters are the rules in force: those of the node's configuration, then
// those of the hub's settings.
type ipFilters struct {
	node       *actors.Node
	logger     *slog.Logger
	configured ipfilter.Filter

	mu     sync.RWMutex // guards the following
	hub    ipfilter.Filter
	all    ipfilter.Filter
	stored []byte // what hub was read from
}

var _ api.IPFilters = (*ipFilters)(nil)

func openIPFilters(node *actors.Node, configured ipfilter.Filter, logger *slog.Logger) (*ipFilters, error) {
	f := &ipFilters{node: node, logger: logger, configured: configured, all: configured}
	return f, f.reload()
}

func (f *ipFilters) reload() error {
	stored := f.node.Setting(settings.IPFilter)
	f.mu.Lock()
	defer f.mu.Unlock()
	if bytes.Equal(stored, f.stored) {
		return nil
	}
	var texts []string
	if len(stored) > 0 {
		if err := json.Unmarshal(stored, &texts); err != nil {
			return fmt.Errorf("cannot read the IP filter from the hub's settings: %w", err)
		}
	}
	hub, err := ipfilter.Parse(texts)
	if err != nil {
		return fmt.Errorf("cannot read the IP filter from the hub's settings: %w", err)
	}
	f.hub, f.stored = hub, stored
	f.all = append(append(ipfilter.Filter{}, f.configured...), hub...)
	return nil
}

// follow takes over changes of this and other nodes until ctx ends. It calls changed after each
// change of the rules, so that connected clients can be checked against them.
func (f *ipFilters) follow(ctx context.Context, changed func()) {
	var checked ipfilter.Filter
	for {
		moved := f.node.SettingsMoved()
		if err := f.reload(); err != nil {
			f.logger.Error("cannot reload the IP filter; the previous rules stay in effect", "err", err)
		}
		if _, rules := f.Rules(); !slices.Equal(rules, checked) {
			checked = rules
			changed()
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// Accepts returns the check for a target.
func (f *ipFilters) Accepts(t ipfilter.Target) func(netip.Addr) bool {
	return func(a netip.Addr) bool {
		f.mu.RLock()
		defer f.mu.RUnlock()
		return f.all.Accepts(t, a)
	}
}

// Rules are those of the configuration and of the hub.
func (f *ipFilters) Rules() (configured, rules ipfilter.Filter) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.configured, f.hub
}

// Replace makes the hub's rules these.
func (f *ipFilters) Replace(ctx context.Context, next ipfilter.Filter, a device.Audit) error {
	c := device.SettingChange{
		Setting: settings.IPFilter, Action: "replace", Object: "ipfilter: " + strings.Join(next.Texts(), ", "), Audit: a,
	}
	err := f.node.ChangeSetting(ctx, c, func([]byte) ([]byte, error) { return json.Marshal(next.Texts()) })
	if err != nil {
		return err
	}
	return f.reload()
}
