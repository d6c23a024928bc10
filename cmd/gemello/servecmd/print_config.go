package servecmd

import (
	"cmp"

	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/features/dashboards"
	"github.com/gemello/gemello/features/delivery"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
)

// printConfig prints a configuration, unless the node would certainly not start with it.
func (s *server) printConfig(c *config.Config) error {
	used, dataErr := datadir.Inspect(c.Data)
	if s.demo && (c.Origin["data"] == "" || s.nodes > 0) { // the nodes get other directories
		used, dataErr = c.Origin["data"] != "", nil
	}
	_, err := dashboards.ReadConfigured(c.Dashboards)
	if err := cmp.Or(dataErr, err); err != nil {
		return err
	}
	for _, check := range []func(*config.Config, bool) error{hub.CheckConfig, delivery.CheckConfig, rules.CheckConfig} {
		if err := check(c, used || len(c.Log.Kafka) > 0); err != nil {
			return err
		}
		if err := check(c, false); err != nil {
			s.app.Warn("the start depends on what the hub has stored, and a new hub would refuse this: " + err.Error())
		}
	}
	return c.Print(s.app.Stdout)
}
