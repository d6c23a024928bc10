package hub

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"github.com/gemello/gemello/hub/config"
)

const (
	// NodeNameFile, in the data directory, may be written before the first start.
	NodeNameFile = "node.name"
	hubIDFile    = "hub.id" // there from the end of the first start on
	// firstNodeName is that of a directory that was made before nodes had names.
	firstNodeName = "node"
)

var nodeNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$`)

// NodeName returns the name by which other nodes of the hub know this directory, made on
// first use. It may be changed in its file while the node is stopped.
func (d *DataDir) NodeName() (string, error) {
	b, err := d.secretFile(NodeNameFile, func() ([]byte, error) {
		switch _, err := os.Stat(d.Join(hubIDFile)); {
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
	if !nodeNamePattern.MatchString(name) {
		return "", config.Usagef("data: %s contains %s, which is not a valid node name; use a unique name of at most 64 letters, digits, '-', '_' and '.'",
			d.Join(NodeNameFile), config.QuoteValue(name))
	}
	return name, nil
}
