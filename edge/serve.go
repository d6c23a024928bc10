package edge

import (
	"context"
	"crypto/x509"
	"log/slog"
	"net"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

// Serve runs a gateway until ctx ends. The configuration must have been loaded with the defaults of
// a gateway.
func Serve(ctx context.Context, o hub.Options) error {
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
	o.Extension = hub.Extension{Audiences: hubNames(g.connection.HostName), Open: g.open}
	return hub.Serve(ctx, o)
}

// readConnection reads the connection string of the gateway's edge device.
func readConnection(file string) (credential.ConnectionString, error) {
	const remedy = "on the hub, save the output of 'gemello connection-string --device ID' in that file"
	text, err := textfile.Secret(file)
	if err != nil {
		return credential.ConnectionString{}, config.Usagef("--connection: %v; %s", err, remedy)
	}
	c, err := credential.ParseConnectionString(text)
	switch {
	case err != nil:
		return c, config.Usagef("--connection: %s: %v; %s", file, err, remedy)
	case c.DeviceID == "" || c.ModuleID != "" || c.KeyName != "" || c.Key.IsZero():
		return c, config.Usagef("--connection: %s must contain the connection string of a device with its SharedAccessKey; %s", file, remedy)
	case c.Gateway != "":
		return c, config.Usagef("--connection: %s has a GatewayHostName, but a gateway cannot run behind another gateway; remove that part", file)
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
		return nil, config.Usagef("--hub-ca: %v; on the hub, save the output of 'gemello trust' in that file", err)
	}
	return pool, nil
}

// hubNames returns the names that children sign their tokens for.
func hubNames(hostName string) []string {
	if host, _, err := net.SplitHostPort(hostName); err == nil {
		return []string{hostName, host}
	}
	return []string{hostName}
}
