package sinksim

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/credential"
)

// testDevice is a device that stays offline until the end of the test.
type testDevice struct {
	id  string
	key credential.Key
}

// inParallel calls f for each number below n.
func inParallel(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(simhub.ParallelCalls)
	for i := range n {
		g.Go(func() error { return f(ctx, i) })
	}
	return g.Wait()
}

func (r *run) createDevices(ctx context.Context, n int) ([]testDevice, error) {
	devices := make([]testDevice, n)
	return devices, inParallel(ctx, n, func(ctx context.Context, i int) (err error) {
		var created struct {
			Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
		}
		d := &devices[i]
		d.id = fmt.Sprint("device-", i)
		if err = r.hub.Call(ctx, http.MethodPut, "/devices/"+d.id, nil, map[string]string{"deviceId": d.id}, &created); err == nil {
			d.key, err = credential.ParseKey(created.Authentication.SymmetricKey.PrimaryKey)
		}
		return err
	})
}

// desired returns the names of a device's desired properties, and how often they were patched.
func (r *run) desired(ctx context.Context, id string) (names []string, patches int, err error) {
	var twin struct {
		Properties struct{ Desired map[string]any }
	}
	if err := r.hub.Call(ctx, http.MethodGet, "/twins/"+id, nil, nil, &twin); err != nil {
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
//
// A message is delivered again if its partition moves while the message is locked. Such a delivery
// has the same sequence number, whereas a message that a sink sent twice has two numbers.
func (r *run) receive(ctx context.Context, d testDevice) ([]string, error) {
	info := r.hub.Nodes[0].Ready()
	https := &http.Client{Transport: &http.Transport{TLSClientConfig: r.hub.TLS}}
	defer https.CloseIdleConnections()
	token := credential.Sign(info.Hostnames[0]+"/devices/"+d.id, time.Now().Add(time.Hour), d.key, "")
	request := func(ctx context.Context, method, path string) (http.Header, []byte, error) {
		url := "https://" + info.Listen["https"][0] + "/devices/" + d.id + "/messages/deviceBound" + path + "?api-version=2021-04-12"
		req, err := http.NewRequestWithContext(ctx, method, url, nil)
		if err != nil {
			return nil, nil, err
		}
		req.Header.Set("Authorization", token)
		resp, err := https.Do(req)
		if err != nil {
			return nil, nil, err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err == nil && resp.StatusCode >= 300 {
			err = fmt.Errorf("%s: %s", resp.Status, body)
		}
		return resp.Header, body, err
	}
	bodies := map[string]string{} // by sequence number
	err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		for {
			header, body, err := request(ctx, http.MethodGet, "")
			if err != nil {
				return true, err
			}
			lock := strings.Trim(header.Get("ETag"), `"`)
			if lock == "" {
				break
			}
			bodies[header.Get("iothub-sequencenumber")] = string(body)
			if _, _, err := request(ctx, http.MethodDelete, "/"+lock); err != nil {
				return true, err
			}
		}
		// A request that failed may have locked a message, which returns when the lock expires.
		var identity struct{ CloudToDeviceMessageCount int }
		err := r.hub.Call(ctx, http.MethodGet, "/devices/"+d.id, nil, nil, &identity)
		if err == nil && identity.CloudToDeviceMessageCount > 0 {
			err = fmt.Errorf("%d messages are still locked", identity.CloudToDeviceMessageCount)
		}
		return true, err
	})
	if err != nil {
		return nil, fmt.Errorf("device %s cannot receive its messages: %w", d.id, err)
	}
	return slices.Collect(maps.Values(bodies)), nil
}
