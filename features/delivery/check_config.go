package delivery

import (
	"cmp"
	"log/slog"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/delivery/archive"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/persistence/eventlog"
)

// CheckConfig is [hub.CheckConfig] for the sinks. It builds each sink, which needs no running parts.
func CheckConfig(c *config.Config, stored bool) error {
	env := &hub.Env{Logger: slog.New(slog.DiscardHandler), Listeners: &listen.Listeners{}}
	kinds := &sinkKinds{Parts: &hub.Parts{Env: env, Config: c}, archive: archive.Unopened(c.ArchiveDir(c.Data))}
	m := &Manager{o: Options{Hub: c.Hub, Log: &eventlog.Log{}, Build: kinds.build}}
	all, err := c.ReadSinks()
	for _, d := range all {
		if d.Alarms {
			d.Topic = cmp.Or(d.Topic, alarm.DefaultEventsTopic)
		}
		if d.Alarms && !stored && d.Topic != alarm.DefaultEventsTopic {
			return config.Usagef("sink '%s' delivers alarms, so it reads the hub's topic %s; remove its key topic", d.Name, alarm.DefaultEventsTopic)
		}
		sink, err := m.prepare(&change{Sink: d})
		if err != nil {
			return config.Usagef("cannot apply sink '%s' from the configuration: %w", d.Name, err)
		}
		sink.Close()
	}
	return err
}
