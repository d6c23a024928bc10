package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/outages"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

var errNoSettings = fmt.Errorf("%w: the backup contains no hub settings", backupfile.ErrCorrupt)

// keepSetting adapts a setting of the backup to the restored hub, and keeps it for the last commit.
func (r *restorer) keepSetting(e *backupfile.Entry) {
	// A node backs up all settings, even those that are only true of its log.
	if settings.OfTheLog(e.Key) {
		return
	}

	value := settings.Restored(e.Key, e.Value)
	if r.Plan.repartition != nil {
		value = settings.Repartitioned(e.Key, value)
	}
	r.settings = append(r.settings, settings.Entry{Key: e.Key, Value: value})
}

// settingValues returns the settings that have been kept so far, by key.
func (r *restorer) settingValues() map[string][]byte {
	values := map[string][]byte{}
	for _, e := range r.settings {
		values[e.Key] = e.Value
	}
	return values
}

// writeSettings makes the last commit, with the kept settings and those that describe the new log.
func (r *restorer) writeSettings(ctx context.Context) error {
	if len(r.settings) == 0 {
		return errNoSettings
	}
	values := r.settingValues()

	// No node of an earlier release runs on the new log, so all features may be used.
	added := settings.AllGateEntries()

	added = append(added, settings.RestoredPartitionsEntry(r.Plan.Partitions), settings.RestoredAtEntry(r.Now))
	added = append(added, r.Plan.claims()...)

	// For restored actors, the time since the backup counts as an outage of the hub.
	if len(r.Plan.actors.topics()) > 0 {
		added = append(added, outages.Restored(values[settings.Outages], r.header.Created, r.Now))
	}

	// Nodes may start, and must add the first offset to the offsets of the log.
	if r.isExternal() {
		added = append(added, settings.RestoredEntries(r.first)...)
	}

	return r.commitSettings(ctx, slices.Concat(r.settings, added)...)
}

// commitSettings writes settings in one transaction.
func (r *restorer) commitSettings(ctx context.Context, entries ...settings.Entry) error {
	var records []eventlog.Record
	for _, e := range entries {
		records = append(records, eventlog.Record{Topic: r.topics.Settings, Key: []byte(e.Key), Value: e.Value})
	}

	if err := r.out.commit(ctx, records); err != nil {
		return fmt.Errorf("cannot restore the hub settings: %w", err)
	}
	return nil
}
