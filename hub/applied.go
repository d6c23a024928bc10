package hub

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/sql/pipeline"
)

// appliedFile says which sections of its configuration a node has applied last.
const appliedFile = datadir.AppliedFile

// sections applies what the configuration of a node says of its hub.
//
// A node that is alone applies it at each start. Among several nodes one that starts again
// with an old file would undo what was changed since. It applies a section only when that
// differs from the one it applied last, and else what the hub lacks of it.
type sections struct {
	data   *datadir.Dir
	key    []byte // of the sums: sections hold secrets
	alone  bool
	logger *slog.Logger
	sums   map[string]string // of what was applied last, by section
}

// openSections reads which sections the node has applied last.
func openSections(cfg *config.Config, env *Env) (*sections, error) {
	s := &sections{data: env.Data, key: env.HubKey, alone: cfg.Cluster.Listen == "", logger: env.Logger, sums: map[string]string{}}
	b, err := textfile.Read(s.data.Join(appliedFile))
	if err == nil {
		err = json.Unmarshal(b, &s.sums)
	}
	if err == nil && s.sums == nil {
		err = errors.New("the file does not contain a JSON object")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, config.Usagef("data: cannot read %s (%v); remove the file, and the node will apply its configuration again", s.data.Join(appliedFile), err)
	}
	return s, nil
}

// applySections applies the pipelines, latest_values and the routing of the configuration, at a start.
func applySections(ctx context.Context, cfg *config.Config, env *Env, node *actors.Node, sealer *credential.Sealer) error {
	s, err := openSections(cfg, env)
	if err != nil {
		return err
	}
	// The history opens later, and then answers for each source.
	node.Catalog.SetSourceRetention(func(context.Context, string) time.Duration {
		return time.Duration(max(cfg.History.Keep, cfg.Log.Retention))
	})
	if err := s.pipelines(ctx, node, cfg.Pipelines); err != nil {
		return err
	}
	if err := s.latestValues(ctx, node, cfg.LatestValues); err != nil {
		return err
	}
	return s.routing(ctx, routeadmin.Routing{Node: node, Sealer: sealer, Private: cfg.Routing.PrivateWebhooks}, cfg)
}

// apply calls f, which applies a section as a whole or only what is missing, and notes that
// it was applied.
func (s *sections) apply(name string, section any, f func(whole bool) error) error {
	text, err := json.Marshal(section)
	if err != nil {
		return err
	}
	h := hmac.New(sha256.New, s.key)
	fmt.Fprintf(h, "%s %s", name, text)
	sum := hex.EncodeToString(h.Sum(nil))
	if err := f(s.alone || s.sums[name] != sum); err != nil || s.sums[name] == sum {
		return err
	}
	s.sums[name] = sum
	b, err := json.Marshal(s.sums)
	if err == nil {
		err = wholefile.Write(s.data.Join(appliedFile), append(b, '\n'), 0o600)
	}
	if err != nil {
		s.logger.Warn("cannot record that the configuration was applied; the node will apply it again at the next start", "section", name, "err", err)
	}
	return nil
}

// pipelines makes those of the configuration the hub's; others stay.
func (s *sections) pipelines(ctx context.Context, node *actors.Node, defs []pipeline.Definition) error {
	return s.apply("pipelines", defs, func(whole bool) error {
		if !whole {
			defs = slices.DeleteFunc(slices.Clone(defs), func(d pipeline.Definition) bool {
				return node.Setting(settings.Pipeline+d.Name) != nil
			})
		}
		return applyPipelines(ctx, node, defs)
	})
}

// latestValues turns the latest values on or off if the configuration says so.
func (s *sections) latestValues(ctx context.Context, node *actors.Node, value string) error {
	const name = "latest_values"
	if value == "" && s.sums[name] == "" {
		return nil
	}
	return s.apply(name, value, func(whole bool) error {
		if value == "" || !whole {
			return nil
		}
		return node.SetLatestValues(ctx, value == "on", device.Audit{Actor: "node", Credential: "configuration", Address: "local", RequestID: "start"})
	})
}

// routing does the same as pipelines for routes, enrichments, webhooks, the fallback and system events.
func (s *sections) routing(ctx context.Context, a routeadmin.Routing, cfg *config.Config) error {
	change, err := ConfiguredRouting(cfg)
	if err != nil {
		return err
	}
	return s.apply("routing", &change, func(whole bool) error {
		if !whole {
			now, err := a.Node.Routing()
			if err != nil {
				return err
			}
			change = lacking(change, &now)
		}
		return applyRouting(ctx, a, change)
	})
}

// lacking returns what a hub has nothing of the same name for.
func lacking(c api.RoutingChange, now *devices.Routing) api.RoutingChange {
	c.Fallback, c.SystemEvents, c.TwinActivity = nil, nil, nil
	c.Routes = slices.DeleteFunc(slices.Clone(c.Routes), func(r api.Route) bool {
		return slices.ContainsFunc(now.Routes, func(x devices.Route) bool { return strings.EqualFold(x.Name, r.Name) })
	})
	c.Enrichments = slices.DeleteFunc(slices.Clone(c.Enrichments), func(e api.Enrichment) bool {
		return slices.ContainsFunc(now.Enrichments, func(x devices.Enrichment) bool { return strings.EqualFold(x.Key, e.Key) })
	})
	c.Webhooks = slices.DeleteFunc(slices.Clone(c.Webhooks), func(w api.Webhook) bool {
		return slices.ContainsFunc(now.Webhooks, func(x devices.Webhook) bool { return x.Name == w.Name })
	})
	return c
}
