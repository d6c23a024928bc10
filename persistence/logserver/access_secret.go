package logserver

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/wholefile"
)

const (
	// secretFile holds the password of NodeUser; see Options.ShareSecret.
	secretFile    = "node.secret"
	nodeMechanism = "SCRAM-SHA-256"
)

// NodeFlags returns the flags with which a node signs in to the log that shares its secret in a directory.
func NodeFlags(dir string) shellword.Command {
	return shellword.Command{"--log.sasl.mechanism", nodeMechanism, "--log.sasl.user", NodeUser, "--log.sasl.password_file", filepath.Join(dir, secretFile)}
}

// NodeCredentials reads the credentials that [NodeFlags] name.
func NodeCredentials(dir string) (Credentials, error) {
	file := filepath.Join(dir, secretFile)
	secret, err := textfile.Secret(file)
	if err == nil && secret == "" {
		err = fmt.Errorf("%s is empty", file)
	}
	return Credentials{Mechanism: nodeMechanism, User: NodeUser, Password: secret}, err
}

// sharesSecret is false with a users file, which alone says who has full access.
func (o Options) sharesSecret() bool { return o.ShareSecret && len(o.Users) == 0 }

// nodePassword returns the password of NodeUser. A shared password outlasts a restart, because the nodes read it only once.
func (o Options) nodePassword() (string, error) {
	if !o.sharesSecret() {
		return rand.Text(), nil
	}

	stored, err := NodeCredentials(o.Dir)
	switch {
	case err == nil:
		return stored.Password, nil
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("cannot read the secret for the log's nodes: %w; delete the file to get a new secret, and restart the nodes that use it", err)
	}

	secret := rand.Text()
	if err = os.MkdirAll(o.Dir, 0o700); err == nil {
		err = wholefile.Write(filepath.Join(o.Dir, secretFile), []byte(secret+"\n"), 0o600)
	}
	if err != nil {
		return "", fmt.Errorf("cannot store the secret for the log's nodes: %w; check the free space and the owner of %s", err, o.Dir)
	}
	return secret, nil
}
