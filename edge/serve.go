package edge

import (
	"context"
	"crypto/x509"
	"errors"
	"log/slog"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

// Serve runs a gateway until ctx ends. The configuration must have been loaded with the defaults of
// a gateway. Serve adds the gateway's parts to f, and sets the features and the extension in o.
func Serve(ctx context.Context, o hub.Options, f features.Options) error {
	if err := o.Config.ValidateGateway(); err != nil {
		return err
	}
	g := &gateway{config: o.Config, logger: o.Logger}
	if g.logger == nil {
		g.logger = slog.New(slog.DiscardHandler)
	}
	var err error
	if g.connection, err = readConnection(o.Config.Edge.Connection); err != nil {
		return err
	}
	if g.hubCAs, err = readHubCAs(o.Config.Edge.HubCA); err != nil {
		return err
	}
	host, _ := uplink.SplitHost(g.connection.HostName)
	f.Gateway, f.Hawkbit = &g.operation, &g.childUpdates // open fills both before a port is served
	o.Features = features.All(f)
	o.Extension = hub.Extension{CertificateTime: certificateTime, Audiences: []string{g.connection.HostName, host}, Cores: limitDeviceLog, Open: g.open}
	if err = hub.Serve(ctx, o); errors.Is(err, uplink.ErrNotEdge) {
		return config.Usagef("%v", err)
	}
	return err
}

// readConnection reads the connection string of the gateway's edge device.
func readConnection(file string) (credential.ConnectionString, error) {
	const remedy = "on the hub, save the output of 'gemello connection-string --device ID' in that file"
	text, err := textfile.Secret(file)
	if err != nil {
		return credential.ConnectionString{}, config.Usagef("--connection: %v; %s", err, remedy)
	}
	c, err := credential.ParseConnectionString(text)
	if err != nil {
		return c, config.Usagef("--connection: %s: %v; %s", file, err, remedy)
	}
	if err := uplink.Check(c); err != nil {
		return c, config.Usagef("--connection: %s: %v", file, err)
	}
	return c, nil
}

// readHubCAs returns nil, which stands for the system's CAs, if there is no file.
func readHubCAs(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	pool, err := textfile.LoadPool(file)
	if err != nil {
		return nil, config.Usagef("--hub-ca: %v; run 'gemello trust' on the hub to find its CA file, and copy that file to this gateway", err)
	}
	return pool, nil
}
