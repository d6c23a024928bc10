package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Options are what a backup needs of its node. All but Files and WithKey are required.
type Options struct {
	Hub         string
	Partitions  int32
	OwnedTopics []OwnedTopic
	Dir         string // for temporary files
	Now         func() time.Time

	Log       *eventlog.Log
	Settings  *settings.Settings
	Group     *host.Group
	Devices   *registry.Registry
	Twins     *twinfeed.Keeper
	Pipelines *streams.Runner
	Catalog   *catalog.Catalog

	Files   []File
	WithKey bool   // Files contains the hub key
	HubKey  []byte // seals the backup
}

// File is a file of the data directory that goes into a backup.
type File struct {
	Name  string // with /, relative to the directory
	Value []byte
}

// Take writes a backup of a running hub. The backup contains every change of a device that was
// acknowledged before the call.
func Take(ctx context.Context, w io.Writer, o Options) (backupfile.Summary, error) {
	t := &taker{Options: o, topics: eventlog.NamesOf(o.Hub)}
	if err := t.gather(ctx); err != nil {
		return backupfile.Summary{}, err
	}

	out, err := backupfile.NewWriter(w, t.header, o.HubKey)
	if err != nil {
		return backupfile.Summary{}, err
	}
	if err := t.write(ctx, out); err != nil {
		return backupfile.Summary{}, err
	}
	return out.Close()
}

// taker is the state of one call of [Take].
type taker struct {
	Options
	topics eventlog.TopicNames

	// The results of gather.
	header    *backupfile.Header
	ranges    []deviceRange     // by partition
	values    map[string][]byte // the settings, with the positions of pipelines
	erasures  Erasures
	owned     []backupfile.Entry
	twinPaths [][]string // that pipelines read
	actors    *actorSnapshot
}

// gather copies the small parts of the hub, and notes where the large parts end. It completes the header,
// which comes first in the file.
func (t *taker) gather(ctx context.Context) (err error) {
	t.header, t.ranges, err = t.cutDevices(ctx)
	if err != nil {
		return err
	}
	t.header.WithKey = t.WithKey

	if err := t.Settings.CatchUp(ctx); err != nil {
		return err
	}
	ofActors := actorOptions{hub: t.Hub, log: t.Log, dir: t.Dir, now: time.Now, await: t.Pipelines.AwaitActors}
	awaitActors(ctx, ofActors, t.Settings.Snapshot())

	t.erasures, err = erasuresOf(t.Settings.Snapshot())
	if err != nil {
		return err
	}

	// The settings must not be older than the state that a feature has derived from them.
	if err := t.gatherOwnedTopics(ctx); err != nil {
		return err
	}
	if err := t.Settings.CatchUp(ctx); err != nil {
		return err
	}

	t.twinPaths = t.Catalog.TwinPaths()
	if len(t.twinPaths) > 0 {
		t.header.Announce(backupfile.KindTopic)
	}

	t.values = t.Settings.Backup()
	t.header.HubID, err = hubID(t.values)
	if err != nil {
		return err
	}

	if err := t.gatherTopicSettings(ctx); err != nil {
		return fmt.Errorf("cannot back up the settings of topics: %w", err)
	}

	// The state of actors must not be older than the positions. An actor skips the rows that it gets twice.
	if err := t.gatherPositions(ctx); err != nil {
		return err
	}
	t.actors, err = snapshotActors(ctx, ofActors, t.values, t.header)
	return err
}

// write writes all entries, in the order that the format requires.
func (t *taker) write(ctx context.Context, out *backupfile.Writer) error {
	if err := t.writeDevices(ctx, out); err != nil {
		return err
	}

	for _, key := range slices.Sorted(maps.Keys(t.values)) {
		if err := out.Add(&backupfile.Entry{Kind: backupfile.KindSetting, Key: key, Value: t.values[key]}); err != nil {
			return err
		}
	}

	for _, f := range t.Files {
		if err := out.Add(&backupfile.Entry{Kind: backupfile.KindFile, Key: f.Name, Value: f.Value}); err != nil {
			return err
		}
	}

	for i := range t.owned {
		if err := out.Add(&t.owned[i]); err != nil {
			return err
		}
	}

	if err := t.writeFormerTwins(ctx, out); err != nil {
		return err
	}
	return t.actors.write(ctx, out.Add)
}

// hubID returns the ID of the hub from its settings.
func hubID(values map[string][]byte) (string, error) {
	var hub struct {
		ID string `json:"id"`
	}
	if err := json.Unmarshal(values[settings.Hub], &hub); err != nil {
		return "", fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settings.Hub, err)
	}
	return hub.ID, nil
}
