package uplink

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device/credential"
)

func TestAGatewayWithoutItsHubSaysSoOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		var attempts atomic.Int32
		c := New(Options{
			Connection: credential.ConnectionString{HostName: "hub.invalid", DeviceID: "gw"}, Logger: slog.New(slog.NewTextHandler(&log, nil)),
			Proxy: func(*http.Request) (*url.URL, error) { return nil, nil },
			Dial:  func(context.Context, string, string) (net.Conn, error) { attempts.Add(1); return nil, io.EOF },
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := c.Run(ctx); err != nil || attempts.Load() < 2 || strings.Count(log.String(), "waiting for the hub") != 1 {
			t.Errorf("after %d attempts, Run returned %v and has logged:\n%s", attempts.Load(), err, &log)
		}
	})
}
