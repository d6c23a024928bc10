package datadir

import (
	"errors"
	"io/fs"
	"os"

	"github.com/gemello/gemello/hub/config"
)

// GatewayFile marks the data directory of an edge gateway.
const GatewayFile = "gateway"

// ClaimRole records at the first start whether the directory belongs to an edge gateway, and
// afterwards refuses the other role. A gateway would replace a hub's devices by its children, and a
// hub would let retention delete the messages that a gateway has not sent.
func (d *Dir) ClaimRole(gateway bool) error {
	_, err := os.Stat(d.Join(GatewayFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	switch marked := err == nil; {
	case marked == gateway:
		return nil
	case marked:
		return config.Usagef("the data directory %s belongs to an edge gateway; start it with 'gemello edge run', or choose another directory with --data", d.Path)
	}
	if _, err := os.Stat(d.Join(HubIDFile)); err == nil {
		return config.Usagef("the data directory %s belongs to a hub; give the gateway another directory with --data", d.Path)
	}
	_, err = d.secretFile(GatewayFile, func() ([]byte, error) { return []byte("This is the data directory of an edge gateway.\n"), nil })
	return err
}
