package migration

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Setting says how many steps are done. A backup includes it, so the restore of an older backup repeats the later steps.
const Setting = "migration"

// Hub is a hub whose settings have been read.
type Hub struct {
	Name       string
	Partitions int32
	Log        *eventlog.Log
	Settings   *settings.Settings
	Now        func() time.Time // the clock of the log
	Logger     *slog.Logger

	// SealWebhook seals the plain URL of a webhook. It fails if the node's hub key is not that of the settings.
	SealWebhook func(*settings.Settings, *devices.Webhook) error
}

// A change returns the settings that a step writes, given the settings of its transaction.
type change func(values map[string][]byte) ([]settings.Entry, error)

// A step prepares its change. Whatever else it does must be safe to repeat.
type step struct {
	what    string
	prepare func(context.Context, *Hub) (change, error)
}

// steps returns all steps. The number of a step is its index plus one, so add new steps only at the end.
func steps() []step {
	return []step{
		{"shut out earlier releases, and turn on all features", openGates},
		{"store the number of partitions", storePartitions},
		{"encrypt the URLs of webhooks", sealWebhooks},
		{"give all pipelines the present meaning", correctMeanings},
		{"follow the time zone rules " + newestZones, changeZones(firstZones)},
	}
}

type progress struct {
	Steps int `json:"steps"`
}

func progressEntry(done int) settings.Entry {
	return settings.Entry{Key: Setting, Value: fmt.Appendf(nil, `{"steps":%d}`, done)}
}

// stepsDone parses the value of the [Setting], which may be nil.
func stepsDone(value []byte) (int, error) {
	var p progress
	if value != nil && json.Unmarshal(value, &p) != nil {
		return 0, fmt.Errorf("the stored setting %s has the value %.40q, which is not a number of steps; the setting is damaged or from a newer version of gemello", Setting, value)
	}
	return p.Steps, nil
}

// NewHubEntries returns the settings with which a new hub needs no migration.
func NewHubEntries() []settings.Entry {
	return []settings.Entry{progressEntry(len(steps())), rulesFence(newestRules)}
}

// IsPending reports whether a hub has steps left.
func IsPending(s *settings.Settings) bool {
	done, err := stepsDone(s.Get(Setting))
	return err != nil || done < len(steps())
}

// CheckKnown refuses a hub that a later release has migrated.
func (h *Hub) CheckKnown() error {
	done, err := stepsDone(h.Settings.Get(Setting))
	if known := len(steps()); err == nil && done > known {
		return fmt.Errorf("a newer release has migrated the hub's data to step %d, and this release knows only %d steps; start this node with the release that the hub last ran", done, known)
	}
	return err
}

// CanWait reports whether cores may run before the steps that are left, as they do in a cluster that rolls.
func (h *Hub) CanWait() bool {
	// A restore opens the gates for a backup of any release, so they do not prove that 0.7 has run the hub.
	stored, err := parseHubRules(h.Settings.Get(rulesSetting))
	if err != nil || stored.Version < newestRules {
		return false
	}

	obstacle, err := h.obstacleToRolling()
	return err == nil && obstacle == ""
}

// Migrate runs the steps that are left. No node of an earlier release may run.
func (h *Hub) Migrate(ctx context.Context) error { return h.run(ctx, steps()) }

func (h *Hub) run(ctx context.Context, all []step) error {
	for i, s := range all {
		done, err := stepsDone(h.Settings.Get(Setting))
		if err != nil {
			return err
		}
		if done > i {
			continue
		}

		h.Logger.Info("migrating the hub's data", "step", i+1, "of", len(all), "to", s.what)
		if err := h.runStep(ctx, s, i+1); err != nil {
			return fmt.Errorf("cannot make step %d of the migration (%s), which the next start repeats: %w", i+1, s.what, err)
		}
	}
	return nil
}

func (h *Hub) runStep(ctx context.Context, s step, number int) error {
	changed, err := s.prepare(ctx, h)
	if err != nil {
		return err
	}

	return h.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		done, err := stepsDone(values[Setting])
		if err != nil || done >= number { // another node was faster
			return nil, err
		}

		entries, err := changed(values)
		return append(entries, progressEntry(number)), err
	})
}
