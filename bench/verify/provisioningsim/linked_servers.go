package provisioningsim

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pki"
)

// link links a hub to the first hub, through a proxy that can stop each request.
func (r *linkedRun) link(ctx context.Context, index int) error {
	h := r.hubs[index]
	key, err := credential.NewKey(rand.Reader)
	if err != nil {
		return err
	}
	policy := map[string]any{"permissions": []string{"RegistryRead", "RegistryWrite", "ServiceConnect"}, "primaryKey": key.Reveal()}
	if err := h.Call(ctx, http.MethodPut, "/policies/provisioning", nil, policy, nil); err != nil {
		return err
	}
	identity, err := pki.Open(pki.Options{Dir: filepath.Join(h.Options.Dir, "proxy"), Names: []string{h.Host}})
	if err != nil {
		return err
	}
	ca, err := os.ReadFile(identity.CAFile())
	if err != nil {
		return err
	}
	address, err := r.serve(h.Host, identity.TLSConfig(), func(w http.ResponseWriter, req *http.Request) { r.proxy(index, w, req) })
	if err != nil {
		return err
	}
	connection := credential.ConnectionString{HostName: address, KeyName: "provisioning", Key: key}
	link := map[string]any{"connectionString": connection.Reveal(), "ca": string(ca), "weight": linkedWeights()[index]}
	return r.hub.Call(ctx, http.MethodPost, "/linked-hubs", nil, link, nil)
}

// useWebhook gives the group a custom allocation that sends each device to its destination.
func (r *linkedRun) useWebhook(ctx context.Context) error {
	address, err := r.serve(r.hub.Host, nil, func(w http.ResponseWriter, req *http.Request) {
		var in struct {
			DeviceRuntimeContext struct{ RegistrationID string }
		}
		_ = json.NewDecoder(req.Body).Decode(&in) // without an ID, the response names no hub
		r.mu.Lock()
		defer r.mu.Unlock()
		fmt.Fprintf(w, `{"iotHubHostName":%q}`, r.destinations[in.DeviceRuntimeContext.RegistrationID])
	})
	if err != nil {
		return err
	}
	var group map[string]any
	if err := r.hub.Call(ctx, http.MethodGet, "/enrollment-groups/"+fleetGroup, nil, nil, &group); err != nil {
		return err
	}
	group["allocationPolicy"], group["customAllocationDefinition"] = "custom", map[string]string{"webhookUrl": "http://" + address}
	return r.hub.Nodes[0].Admin.Call(ctx, http.MethodPut, "/enrollment-groups/"+fleetGroup, nil, http.Header{"If-Match": {"*"}}, group, nil)
}

func (r *linkedRun) setDestination(id string, hub int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.destinations[id] = r.hubs[hub].Host
}

// serve starts an HTTP server that runs until the test ends, and returns its address.
func (r *linkedRun) serve(host string, config *tls.Config, handler http.HandlerFunc) (string, error) {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return "", err
	}
	if config != nil {
		l = tls.NewListener(l, config)
	}
	server, done := &http.Server{Handler: handler, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}, make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(l) // until Close
	}()
	r.closers = append(r.closers, func() { server.Close(); <-done })
	return l.Addr().String(), nil
}

// hubRequest is a request to a hub's HTTPS listener, in a form that can be sent again.
type hubRequest struct {
	hub         int
	method, uri string
	header      http.Header
	body        []byte
}

func (q *hubRequest) writes() bool { return q.method != http.MethodGet }

func (q *hubRequest) changesIdentity() bool {
	return strings.HasPrefix(q.uri, "/devices/") && q.header.Get("If-Match") != ""
}

// step names the request, such as "create the device".
func (q *hubRequest) step() string {
	verb, object := "update", "the device"
	switch {
	case q.method == http.MethodGet:
		verb = "read"
	case q.method == http.MethodDelete:
		verb = "delete"
	case q.header.Get("If-Match") == "":
		verb = "create"
	}
	if strings.HasPrefix(q.uri, "/twins/") {
		object = "the twin"
	}
	return verb + " " + object
}

type hubResponse struct {
	status int
	header http.Header
	body   []byte
}

func (r *linkedRun) send(ctx context.Context, q *hubRequest) (hubResponse, error) {
	address, err := r.hubs[q.hub].Address("https", func(int) int { return 0 })
	if err != nil {
		return hubResponse{}, err
	}
	req, err := http.NewRequestWithContext(ctx, q.method, "https://"+address+q.uri, bytes.NewReader(q.body))
	if err != nil {
		return hubResponse{}, err
	}
	req.Header = q.header.Clone()
	resp, err := r.devices[q.hub].Do(req)
	if err != nil {
		return hubResponse{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return hubResponse{resp.StatusCode, resp.Header, body}, err
}

// proxy passes a request of the provisioning node to a linked hub. A move that is to be killed at this
// step is held, either before the hub sees the request or before the node sees the response.
func (r *linkedRun) proxy(hub int, w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	q, id := &hubRequest{hub, req.Method, req.URL.RequestURI(), req.Header.Clone(), body}, path.Base(req.URL.Path)
	if err != nil || r.stops.hold(id, q, before) {
		panic(http.ErrAbortHandler)
	}
	resp, err := r.send(context.WithoutCancel(req.Context()), q)
	if err != nil || r.stops.hold(id, q, after) {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), resp.header)
	w.WriteHeader(resp.status)
	w.Write(resp.body)
}
