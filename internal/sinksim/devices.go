package sinksim

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/textfile"
)

// testDevice is a device that stays offline until the end of the test.
type testDevice struct {
	id  string
	key credential.Key
}

// inParallel calls f for each number below n.
func inParallel(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(16)
	for i := range n {
		g.Go(func() error { return f(ctx, i) })
	}
	return g.Wait()
}

func (h *testHub) createDevices(ctx context.Context, n int) ([]testDevice, error) {
	devices := make([]testDevice, n)
	return devices, inParallel(ctx, n, func(ctx context.Context, i int) (err error) {
		var created struct {
			Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
		}
		d := &devices[i]
		d.id = fmt.Sprint("device-", i)
		if err = h.call(ctx, http.MethodPut, "/devices/"+d.id, map[string]string{"deviceId": d.id}, &created); err == nil {
			d.key, err = credential.ParseKey(created.Authentication.SymmetricKey.PrimaryKey)
		}
		return err
	})
}

// desired returns the names of a device's desired properties, and how often they were patched.
func (h *testHub) desired(ctx context.Context, id string) (names []string, patches int, err error) {
	var twin struct {
		Properties struct{ Desired map[string]any }
	}
	if err := h.call(ctx, http.MethodGet, "/twins/"+id, nil, &twin); err != nil {
		return nil, 0, err
	}
	for name := range twin.Properties.Desired {
		if !strings.HasPrefix(name, "$") {
			names = append(names, name)
		}
	}
	version, _ := twin.Properties.Desired["$version"].(float64)
	return names, int(version) - 1, nil // a new twin has version 1
}

// receive takes all messages from a device's queue over HTTPS, and returns their bodies.
func (h *testHub) receive(ctx context.Context, d testDevice) (bodies []string, err error) {
	info := h.nodes[0].info
	roots, err := textfile.LoadPool(info.CA)
	if err != nil {
		return nil, err
	}
	https := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}}
	defer https.CloseIdleConnections()
	token := credential.Sign(info.Hostnames[0]+"/devices/"+d.id, time.Now().Add(time.Hour), d.key, "")
	request := func(method, path string) (body []byte, lock string, err error) {
		url := "https://" + info.Listen["https"][0] + "/devices/" + d.id + "/messages/deviceBound" + path + "?api-version=2021-04-12"
		err = retry(ctx, func(ctx context.Context) (bool, error) {
			req, err := http.NewRequestWithContext(ctx, method, url, nil)
			if err != nil {
				return false, err
			}
			req.Header.Set("Authorization", token)
			resp, err := https.Do(req)
			if err != nil {
				return false, err
			}
			defer resp.Body.Close()
			lock = strings.Trim(resp.Header.Get("ETag"), `"`)
			if body, err = io.ReadAll(resp.Body); err == nil && resp.StatusCode >= 300 {
				err = fmt.Errorf("device %s cannot receive its messages: %s: %s", d.id, resp.Status, body)
			}
			return resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode >= 500, err
		})
		return body, lock, err
	}
	for {
		body, lock, err := request(http.MethodGet, "")
		if err != nil || lock == "" {
			return bodies, err
		}
		bodies = append(bodies, string(body))
		if _, _, err := request(http.MethodDelete, "/"+lock); err != nil {
			return nil, err
		}
	}
}
