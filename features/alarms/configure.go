package alarms

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
)

// configureRetry is the pause between attempts to apply postponed rules.
const configureRetry = 5 * time.Second

// configuredRules applies the alarms section of the node's configuration. Other rules stay.
//
// A wrong rule stops the start. If the hub is not ready for rules, the node starts without them and
// keeps trying, because the remedy needs a running node: choosing another name for the topic of
// alarm events.
type configuredRules struct {
	*hub.Parts
	registry  *rules.Registry
	postponed chan struct{} // has an element if configure has left the rules to run
}

func (c *configuredRules) configure(ctx context.Context) error {
	err := c.apply(ctx)
	if _, wrong := errors.AsType[*config.UsageError](err); wrong || !errors.Is(err, device.ErrArgument) && !errors.Is(err, device.ErrUnavailable) {
		return err
	}
	c.Logger.Error("cannot apply the alarm rules of the configuration yet; the node keeps trying", "err", err)
	select {
	case c.postponed <- struct{}{}:
	default:
	}
	return nil
}

func (c *configuredRules) apply(ctx context.Context) error {
	return c.ApplySection("alarms", c.Config.Alarms, func(whole bool) error {
		for i, rule := range c.Config.Alarms {
			if !whole && c.Actors.Setting(settings.AlarmRule+rule.Name) != nil {
				continue
			}
			out, err := c.registry.Apply(ctx, rule, rules.How{NoSample: true, By: device.Audit{Actor: "configuration"}})
			if _, wrong := errors.AsType[*alarm.RuleError](err); wrong {
				return c.Config.AlarmError(i, err)
			} else if err != nil {
				return err
			}
			if out.Result == rules.Updated {
				c.Logger.Warn("the configuration file has overwritten a different version of the alarm rule; to keep an edit, make it in the file", "rule", rule.Name, "changes", fmt.Sprintf("%+v", out.Changes))
			}
			for _, warning := range out.Warnings {
				c.Logger.Warn(warning, "rule", rule.Name)
			}
		}
		return nil
	})
}

// run applies the rules that were postponed, and returns when ctx ends.
func (c *configuredRules) run(ctx context.Context) {
	c.retry(ctx)
	<-ctx.Done()
}

func (c *configuredRules) retry(ctx context.Context) {
	select {
	case <-c.postponed:
	case <-ctx.Done():
		return
	}
	for last := ""; pause.For(ctx, configureRetry); {
		err := c.apply(ctx)
		if err == nil {
			c.Logger.Info("applied the alarm rules of the configuration")
			return
		}
		if ctx.Err() == nil && err.Error() != last {
			c.Logger.Error("still cannot apply the alarm rules of the configuration; the node keeps trying", "err", err)
		}
		last = err.Error()
	}
}
