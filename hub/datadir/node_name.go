package datadir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/wholefile"
)

const (
	// NodeNameFile, in the data directory, may be written before the first start.
	NodeNameFile = "node.name"
	HubIDFile    = "hub.id" // there from the end of the first start on
	// firstNodeName is that of a directory that was made before nodes had names.
	firstNodeName = "node"
)

// NameNode returns the name of the node that runs on this directory. A configured name replaces
// the stored name, so that the node keeps its identity if the setting is removed later.
//
// A renamed node does not remove its old name from the cluster. After a clean stop the name is no
// longer listed, and otherwise the directory may be a copy of a node that still exists.
func (d *Dir) NameNode(configured string, logger *slog.Logger) (string, error) {
	if configured == "" {
		return d.NodeName()
	}
	b, err := textfile.Read(d.Join(NodeNameFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("cannot read the node's name: %w", err)
	}
	stored := strings.TrimSpace(string(b))
	if stored == configured {
		return configured, nil
	}
	if err := wholefile.Write(d.Join(NodeNameFile), []byte(configured+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("cannot store the node's name: %w", err)
	}
	if config.ValidNodeName(stored) {
		logger.Info("node was renamed", "from", stored, "to", configured)
	}
	return configured, nil
}

// NodeName returns the name by which other nodes of the hub know this directory, made on
// first use. It may be changed in its file while the node is stopped.
func (d *Dir) NodeName() (string, error) {
	b, err := d.secretFile(NodeNameFile, func() ([]byte, error) {
		switch _, err := os.Stat(d.Join(HubIDFile)); {
		case err == nil:
			return []byte(firstNodeName + "\n"), nil
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
		return []byte("node-" + strings.ToLower(rand.Text()[:5]) + "\n"), nil
	})
	if err != nil {
		return "", err
	}
	name := strings.TrimSpace(string(b))
	if !config.ValidNodeName(name) {
		return "", config.Usagef("the file %s contains %s, which is not a valid node name; set node.name to %s",
			d.Join(NodeNameFile), config.QuoteValue(name), config.NodeNameRule)
	}
	return name, nil
}
