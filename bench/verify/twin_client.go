package verify

import (
	"context"
	"crypto/tls"

	"github.com/gemello/gemello/device/credential"
)

// TwinClient is a device that only uses its twin, for the fault tests in other packages. It speaks MQTT
// over TLS, and reconnects whenever a call finds the connection broken.
type TwinClient struct {
	line    line
	changed chan struct{} // holds one token after the desired properties have changed
}

// NewTwinClient returns a device that is not connected yet. Its token is signed for the server name of
// config. address returns where to connect next.
func NewTwinClient(id string, key credential.Key, config *tls.Config, address func() (string, error)) *TwinClient {
	c := &TwinClient{changed: make(chan struct{}, 1)}
	c.line.id, c.line.key = id, key
	c.line.at = func() *endpoint {
		addr, err := address()
		if err != nil {
			return nil
		}
		return &endpoint{protocol: MQTT, addr: addr, host: config.ServerName, tls: config}
	}
	c.line.hears = func(int) hearing {
		return hearing{desired: func(int64, []byte) {
			select {
			case c.changed <- struct{}{}:
			default:
			}
		}}
	}
	return c
}

// Twin returns the twin as the device sees it.
func (c *TwinClient) Twin(ctx context.Context) ([]byte, error) {
	_, body, err := c.line.ask(ctx, twinRequest, nil, 200)
	return body, err
}

// Report patches the reported properties. After an error, the patch may or may not have been applied.
func (c *TwinClient) Report(ctx context.Context, patch []byte) error {
	_, err := c.line.patchReported(ctx, patch)
	return err
}

// AwaitChange returns when the desired properties have changed, the connection is broken, or ctx ends.
func (c *TwinClient) AwaitChange(ctx context.Context) {
	if s := c.line.current.Load(); s != nil {
		select {
		case <-c.changed:
		case <-s.done:
		case <-ctx.Done():
		}
	}
}

// Close ends the connection.
func (c *TwinClient) Close() { c.line.leave() }
