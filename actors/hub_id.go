package actors

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/settings"
)

func (n *Node) hubFile() string { return filepath.Join(n.options.Data, "hub.id") }

// hubIDs returns the ids of the hub that the log carries and of the one that the data
// directory belongs to; each is empty when new.
func (n *Node) hubIDs() (remote, local string, err error) {
	raw, err := os.ReadFile(n.hubFile())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", "", fmt.Errorf("cannot read the hub ID: %w", err)
	}
	var s hubSetting
	if v := n.settings.Get(settings.Hub); v != nil {
		if err := parseHub(v, &s); err != nil {
			return "", "", err
		}
	}
	return s.ID, strings.TrimSpace(string(raw)), nil
}

type hubSetting struct {
	ID string `json:"id"`
	// BridgeSessions is set if the hub has listed its bridges' sessions since it was created.
	BridgeSessions bool `json:"bridgeSessions,omitempty"`
}

// checkHub refuses a data directory and a log that don't belong together.
func (n *Node) checkHub(remote, local string, adopt bool) error {
	if err := CheckRestored(n.settings, n.options.Hub); err != nil {
		return err
	}
	switch {
	case remote == "" && local != "":
		return fmt.Errorf("%w: data directory %s belongs to hub %s, but the log has no data for the prefix %q; check that --hub is the hub's name, or use the directory's original log or another data directory", settings.ErrForeignHub, n.options.Data, local, n.options.Hub)
	case remote != "" && local != "" && local != remote:
		return fmt.Errorf("%w: data directory %s belongs to hub %s, but the log belongs to hub %s; use the data directory of that hub, or set --hub (the prefix of the hub's topic names) to another value; if the file hub.id is damaged, copy it from a restored backup", settings.ErrForeignHub, n.options.Data, local, remote)
	case remote != "" && local == "" && !adopt:
		return fmt.Errorf("%w: the log already contains hub %s, but data directory %s is new; start with --adopt to use the existing hub", settings.ErrForeignHub, remote, n.options.Data)
	}
	return nil
}

// writeHubIDs writes the hub id to the log and the data directory where it is missing. Of
// nodes that start at once on an empty log the first one names the hub.
func (n *Node) writeHubIDs(ctx context.Context, remote, local string) error {
	if remote == "" {
		var err error
		if remote, err = n.nameHub(ctx); err != nil {
			return err
		}
	}
	if local == "" {
		if err := os.WriteFile(n.hubFile(), []byte(remote+"\n"), 0o600); err != nil {
			return fmt.Errorf("cannot write the hub ID: %w", err)
		}
	}
	return nil
}

// nameHub returns the id of the settings, and writes one if there is none.
func (n *Node) nameHub(ctx context.Context) (string, error) {
	random := make([]byte, 16)
	rand.Read(random)
	own, err := json.Marshal(hubSetting{ID: hex.EncodeToString(random), BridgeSessions: true})
	if err != nil {
		return "", err
	}
	var hub hubSetting
	err = n.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if v := values[settings.Hub]; v != nil {
			return nil, parseHub(v, &hub)
		}
		// A new hub has no nodes of an earlier release.
		entries := append(migration.NewHubEntries(), settings.Entry{Key: settings.Hub, Value: own})
		entries = append(entries, settings.AllGateEntries()...)
		entries = append(entries, n.options.NewHubSettings...)
		return append(entries, settings.NewIDScopeEntry(), routing.InitialEntry()), parseHub(own, &hub)
	})
	return hub.ID, err
}

func parseHub(v []byte, hub *hubSetting) error {
	if err := json.Unmarshal(v, hub); err != nil {
		return fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settings.Hub, err)
	}
	return nil
}

// CheckHub refuses a data directory and a log that don't belong together, as [Start] does.
func CheckHub(o Options, s *settings.Settings, adopt bool) error {
	n := &Node{options: o, settings: s}
	remote, local, err := n.hubIDs()
	if err != nil {
		return err
	}
	return n.checkHub(remote, local, adopt)
}
