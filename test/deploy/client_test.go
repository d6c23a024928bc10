//go:build linux

package deploy

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// hostname is the hub's name in all manifests.
const hostname = "hub.example.com"

// ports are the container ports for devices.
type ports struct{ mqtts, amqps, https int }

// get requests a path over plain HTTP, as probes and scrapers do.
func (c *container) get(t *testing.T, port int, path string) (string, error) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+hostPort(c.address, port)+path, nil)
	check(t, err)
	return send(request, nil)
}

// send returns the body of a successful response.
func send(request *http.Request, config *tls.Config) (string, error) {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}, Timeout: timeout}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", request.Method, request.URL.Path, response.Status, body)
	}
	return string(body), err
}

// checkMetrics checks that a scraper gets the node's metrics.
func (c *container) checkMetrics(t *testing.T, port int, path string) {
	t.Helper()
	c.await(t, func() error {
		metrics, err := c.get(t, port, path)
		if err == nil && !strings.Contains(metrics, "\ngemello_") {
			err = fmt.Errorf("%s has no metrics of gemello: %.200s", path, metrics)
		}
		return err
	})
}

// checkStartupLog fails the test if the node has warned about the way it was started. Other warnings
// are allowed, because a busy machine causes some.
func (c *container) checkStartupLog(t *testing.T) {
	t.Helper()
	for line := range strings.Lines(readFile(t, c.log)) {
		for _, warning := range []string{"can access a secret file", "ignoring an environment variable", "listener is off"} {
			if strings.Contains(line, warning) {
				t.Errorf("%s: %s", c.name, line)
			}
		}
	}
}

// awaitCluster waits until every node sees exactly the given nodes, at their current addresses and
// with working links. A node must have the name of its container.
func awaitCluster(t *testing.T, nodes ...*container) {
	t.Helper()
	var want []string
	for _, n := range nodes {
		want = append(want, fmt.Sprintf("%s at %s with %d links", n.name, hostPort(n.address, 7946), len(nodes)-1))
	}
	slices.Sort(want)
	for _, n := range nodes {
		n.await(t, func() error {
			var cluster struct {
				Members, Absent []struct {
					Node, Address string
					Links         int
				}
			}
			check(t, json.Unmarshal([]byte(n.output(t, "cluster", "--json")), &cluster))
			var got []string
			for _, m := range cluster.Members {
				got = append(got, fmt.Sprintf("%s at %s with %d links", m.Node, m.Address, m.Links))
			}
			if slices.Sort(got); !slices.Equal(got, want) || len(cluster.Absent) > 0 {
				return fmt.Errorf("%s sees %q and misses %v; want %q", n.name, got, cluster.Absent, want)
			}
			return nil
		})
	}
}

// device is a client outside the containers.
type device struct {
	id, token string
	ca        string // the path of the hub's CA certificate
	ports     ports
}

// newDevice registers a device through a node.
func newDevice(t *testing.T, node *container, p ports) *device {
	t.Helper()
	d := &device{id: "sensor-1", ports: p}
	node.await(t, func() error {
		// An attempt that failed can still have created the device, so only the token counts.
		_, created := node.gemello(t, "device", "create", d.id)
		token, err := node.gemello(t, "token", "--device", d.id)
		if d.token = strings.TrimSpace(token); err != nil {
			return errors.Join(created, err)
		}
		return nil
	})
	var trust struct{ CA string }
	check(t, json.Unmarshal([]byte(node.output(t, "trust", "--json")), &trust))
	d.ca = filepath.Join(node.root, trust.CA)
	return d
}

func (d *device) tlsConfig(t *testing.T) *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(readFile(t, d.ca)))
	return &tls.Config{RootCAs: roots, ServerName: hostname}
}

// checkTelemetry publishes a message at one node and reads the message at another node.
func (d *device) checkTelemetry(t *testing.T, message string, gateway, reader *container) {
	t.Helper()
	for _, port := range []int{d.ports.mqtts, d.ports.amqps, d.ports.https} {
		gateway.await(t, func() error {
			conn, err := tls.Dial("tcp", hostPort(gateway.address, port), d.tlsConfig(t))
			if err == nil {
				conn.Close()
			}
			return err
		})
	}
	gateway.await(t, func() error {
		// --insecure skips only the check of the host name, which the handshakes above have passed.
		_, err := try(t, "mosquitto_pub", "-h", gateway.address.String(), "-p", strconv.Itoa(d.ports.mqtts), "--cafile", d.ca, "--insecure",
			"-i", d.id, "-u", hostname+"/"+d.id+"/?api-version=2021-04-12", "-P", d.token,
			"-q", "1", "-t", "devices/"+d.id+"/messages/events/", "-m", message)
		return err
	})
	reader.awaitOutput(t, message, "tail", "--from", "start", "--follow=false", "--values")
}

// checkUpload asks the first node for an upload, sends the file to the second node, and downloads
// the file at the third node.
func (d *device) checkUpload(t *testing.T, nodes []*container) {
	t.Helper()
	const content = "the contents of the file"
	call := func(node *container, method, path, body, header, value string) (response string) {
		node.await(t, func() error {
			request, err := http.NewRequestWithContext(t.Context(), method, "https://"+hostPort(node.address, d.ports.https)+path, strings.NewReader(body))
			check(t, err)
			request.Host = hostname
			request.Header.Set(header, value)
			response, err = send(request, d.tlsConfig(t))
			return err
		})
		return response
	}
	var upload struct{ ContainerName, BlobName, SASToken string }
	granted := call(nodes[0], http.MethodPost, "/devices/"+d.id+"/files?api-version=2021-04-12", `{"blobName":"a.txt"}`, "Authorization", d.token)
	check(t, json.Unmarshal([]byte(granted), &upload))
	call(nodes[1], http.MethodPut, "/"+upload.ContainerName+"/"+upload.BlobName+upload.SASToken, content, "x-ms-blob-type", "BlockBlob")
	nodes[2].awaitOutput(t, content, "file", "get", upload.BlobName, "-")
}

// awaitOutput repeats a command until its output contains the text.
func (c *container) awaitOutput(t *testing.T, text string, args ...string) {
	t.Helper()
	c.await(t, func() error {
		out, err := c.gemello(t, args...)
		if err == nil && !strings.Contains(out, text) {
			err = fmt.Errorf("the output of gemello %s does not contain %q: %s", args[0], text, out)
		}
		return err
	})
}
