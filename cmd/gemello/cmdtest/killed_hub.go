package cmdtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// Within bounds what a test waits for: a machine may be slow.
const Within = 60 * time.Second

// KilledHub is a node in a child process, which can be killed at once.
type KilledHub struct {
	T    *testing.T
	Exe  string // the binary
	env  map[string]string
	Data string
	args []string // the command and its flags, without those that hubs and gateways share
	HTTP *http.Client

	mu    sync.Mutex // guards the following
	cmd   *exec.Cmd
	info  *datadir.RunInfo
	token string
}

// StartKilledHub starts a node that ends with the test.
func StartKilledHub(t *testing.T) *KilledHub {
	t.Helper()
	return StartKilledHubWith(t, nil)
}

// StartKilledHubWith is StartKilledHub with further environment variables.
func StartKilledHubWith(t *testing.T, env map[string]string) *KilledHub {
	t.Helper()
	return Shell{Env: env}.StartKilled(t, testbuild.Program(t), filepath.Join(t.TempDir(), "data"), KilledHubArgs()...)
}

// StartKilledHubOf is StartKilledHub for another binary and a directory that may
// hold a hub.
func StartKilledHubOf(t *testing.T, exe, data string, flags ...string) *KilledHub {
	t.Helper()
	return Shell{}.StartKilled(t, exe, data, append(KilledHubArgs(), flags...)...)
}

// KilledHubArgs returns the command with which [StartKilledHubOf] starts a node, without its directory and listeners.
func KilledHubArgs() []string {
	// The records that a release has written must not expire, however old they are.
	return []string{"serve", "--log.partitions", "2", "--commit.interval", "50ms", "--log.listen", "127.0.0.1:0", "--log.retention", "876000h"}
}

// LoopbackListeners returns the flags that give a node free ports on loopback.
func LoopbackListeners() []string {
	return []string{"--listeners.mqtts", "127.0.0.1:0", "--listeners.mqtt", "127.0.0.1:0", "--listeners.https", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0"}
}

// StartKilled starts a hub or a gateway that ends with the test.
func (s Shell) StartKilled(t *testing.T, exe, data string, args ...string) *KilledHub {
	t.Helper()
	h := &KilledHub{T: t, Exe: exe, env: s.Env, Data: data, args: args, HTTP: &http.Client{Timeout: Within, Transport: &http.Transport{MaxIdleConnsPerHost: 32}}}
	h.Start()
	t.Cleanup(func() {
		h.Kill()
		h.HTTP.CloseIdleConnections()
	})
	return h
}

func (h *KilledHub) Start() {
	h.T.Helper()
	if err := os.Remove(filepath.Join(h.Data, datadir.RunFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		h.T.Fatal(err)
	}
	log, err := os.OpenFile(h.Data+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		h.T.Fatal(err)
	}
	defer log.Close()
	cmd := Shell{Env: h.env}.Command(h.Exe, h.args...)
	cmd.Args = append(cmd.Args, "--data", h.Data, "--logging.level", "warn")
	cmd.Args = append(cmd.Args, LoopbackListeners()...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		h.T.Fatal(err)
	}
	h.mu.Lock()
	h.cmd = cmd
	h.mu.Unlock()
	info := AwaitNode(h.T, h.Data)
	token, err := os.ReadFile(info.TokenFile)
	if err != nil {
		h.T.Fatal(err)
	}
	h.mu.Lock()
	h.info, h.token = info, strings.TrimSpace(string(token))
	h.mu.Unlock()
}

// Kill ends the process at once.
func (h *KilledHub) Kill() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cmd != nil {
		_ = h.cmd.Process.Kill() // it may have ended by itself
		_ = h.cmd.Wait()         // which says that it was killed
		h.cmd = nil
	}
}

// CLI runs a command against the node, and returns its output.
func (h *KilledHub) CLI(args ...string) string {
	h.T.Helper()
	code, stdout, stderr := Shell{}.Run(h.T, append(args, "--data", h.Data)...)
	if code != cli.ExitDone {
		h.T.Fatalf("%v: %s", args, stderr)
	}
	return stdout
}

func (h *KilledHub) At() (*datadir.RunInfo, string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.info, h.token
}

// Ask sends a request to the admin interface once. The error is that of a node
// that is away.
func (h *KilledHub) Ask(method, path string, body any, header ...string) (status int, answer []byte, got http.Header, err error) {
	h.T.Helper()
	b, err := json.Marshal(body)
	if err != nil {
		h.T.Fatal(err)
	}
	info, token := h.At()
	r, err := http.NewRequestWithContext(h.T.Context(), method, info.Admin+"/api/v1"+path, bytes.NewReader(b))
	if err != nil {
		return 0, nil, nil, err
	}
	r.Header.Set("Authorization", "Bearer "+token)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := h.HTTP.Do(r)
	if err != nil {
		return 0, nil, nil, err
	}
	defer resp.Body.Close()
	answer, err = io.ReadAll(resp.Body)
	return resp.StatusCode, answer, resp.Header, err
}

// Must is ask for requests that are answered with 2xx, once the partition has a
// core.
func (h *KilledHub) Must(method, path string, body, out any, header ...string) http.Header {
	h.T.Helper()
	var status int
	var answer []byte
	var got http.Header
	var err error
	for deadline := time.Now().Add(Within); ; <-time.After(10 * time.Millisecond) {
		status, answer, got, err = h.Ask(method, path, body, header...)
		if status != http.StatusServiceUnavailable || time.Now().After(deadline) {
			break
		}
	}
	if err != nil || status < 200 || status > 299 {
		h.T.Fatalf("%s %s: %d %s %v", method, path, status, answer, err)
	}
	if out != nil {
		if err := json.Unmarshal(answer, out); err != nil {
			h.T.Fatalf("%s %s: %v: %s", method, path, err, answer)
		}
	}
	return got
}

// Make makes a device, or a module of one, and returns its key.
func (h *KilledHub) Make(ref device.Ref) credential.Key {
	h.T.Helper()
	path, body := "/devices/"+ref.Device, map[string]any{"deviceId": ref.Device, "status": "enabled"}
	if ref.Module != "" {
		path, body = path+"/modules/"+ref.Module, map[string]any{"deviceId": ref.Device, "moduleId": ref.Module}
	}
	body["authentication"] = map[string]any{"type": "sas", "symmetricKey": map[string]string{"primaryKey": "", "secondaryKey": ""}}
	var made struct {
		Authentication struct {
			SymmetricKey struct{ PrimaryKey string }
		}
	}
	h.Must("PUT", path, body, &made)
	key, err := credential.ParseKey(made.Authentication.SymmetricKey.PrimaryKey)
	if err != nil {
		h.T.Fatal(err)
	}
	return key
}

// Rows answers a query.
func (h *KilledHub) Rows(text string) (rows []map[string]any) {
	h.T.Helper()
	h.Must("POST", "/query", map[string]string{"query": text}, &rows, "x-ms-max-item-count", "1000")
	return rows
}

// HubDevice is the connection of a device or module.
type HubDevice struct {
	T       *testing.T
	Ref     device.Ref
	MQTT    *paho.Client
	Answers chan twinAnswer
	Desired chan map[string]any // notifications
	RID     int
}

type twinAnswer struct {
	Topic string
	Body  map[string]any
}

// Connect opens a connection that hears of desired properties, once the partition
// has a core.
func (h *KilledHub) Connect(ref device.Ref, key credential.Key) *HubDevice {
	h.T.Helper()
	for deadline := time.Now().Add(Within); ; <-time.After(10 * time.Millisecond) {
		c, err := h.Dial(ref, key)
		if err == nil {
			return c
		}
		if time.Now().After(deadline) {
			h.T.Fatal(err)
		}
	}
}

func (h *KilledHub) Dial(ref device.Ref, key credential.Key) (*HubDevice, error) {
	info, _ := h.At()
	conn, err := (&net.Dialer{Timeout: Within}).DialContext(h.T.Context(), "tcp", info.Listen["mqtt"][0])
	if err != nil {
		return nil, err
	}
	c := &HubDevice{T: h.T, Ref: ref, Answers: make(chan twinAnswer, 16), Desired: make(chan map[string]any, 256)}
	c.MQTT = paho.NewClient(paho.ClientConfig{
		ClientID: ref.String(), Conn: packets.NewThreadSafeConn(conn), PacketTimeout: Within,
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){c.hear},
	})
	resource := info.Hostnames[0] + "/devices/" + ref.Device
	if ref.Module != "" {
		resource += "/modules/" + ref.Module
	}
	ctx, cancel := context.WithTimeout(h.T.Context(), Within)
	defer cancel()
	if _, err := c.MQTT.Connect(ctx, &paho.Connect{
		ClientID: ref.String(), KeepAlive: 60, CleanStart: true,
		Username: info.Hostnames[0] + "/" + ref.String() + "/?api-version=2021-04-12", UsernameFlag: true,
		Password: []byte(credential.Sign(resource, time.Now().Add(time.Hour), key, "")), PasswordFlag: true,
	}); err != nil {
		conn.Close()
		return nil, fmt.Errorf("connect %s: %w", ref, err)
	}
	if _, err := c.MQTT.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{
		{Topic: "$iothub/twin/res/#"}, {Topic: "$iothub/twin/PATCH/properties/desired/#"},
	}}); err != nil {
		c.Close()
		return nil, fmt.Errorf("subscribe %s: %w", ref, err)
	}
	return c, nil
}

func (c *HubDevice) hear(m paho.PublishReceived) (bool, error) {
	var body map[string]any
	if len(m.Packet.Payload) > 0 {
		if err := json.Unmarshal(m.Packet.Payload, &body); err != nil {
			c.T.Errorf("%s: %v", m.Packet.Topic, err)
		}
	}
	if strings.HasPrefix(m.Packet.Topic, "$iothub/twin/res/") {
		c.Answers <- twinAnswer{m.Packet.Topic, body}
	} else {
		c.Desired <- body
	}
	return true, nil
}

func (c *HubDevice) Publish(topic string, qos byte, body string) {
	c.T.Helper()
	ctx, cancel := context.WithTimeout(c.T.Context(), Within)
	defer cancel()
	if _, err := c.MQTT.Publish(ctx, &paho.Publish{QoS: qos, Topic: topic, Payload: []byte(body)}); err != nil {
		c.T.Fatalf("publish %s of %s: %v", topic, c.Ref, err)
	}
}

// Send sends telemetry and waits for its acknowledgement.
func (c *HubDevice) Send(body string) {
	c.T.Helper()
	place := "devices/" + c.Ref.Device
	if c.Ref.Module != "" {
		place += "/modules/" + c.Ref.Module
	}
	c.Publish(place+"/messages/events/", 1, body)
}

// answered waits for the answer of the request that was published last.
func (c *HubDevice) answered(status string) twinAnswer {
	c.T.Helper()
	select {
	case a := <-c.Answers:
		if !strings.HasPrefix(a.Topic, "$iothub/twin/res/"+status+"/?$rid="+fmt.Sprint(c.RID)) {
			c.T.Fatalf("%s is answered with %s %v", c.Ref, a.Topic, a.Body)
		}
		return a
	case <-time.After(Within):
		c.T.Fatalf("%s gets no answer", c.Ref)
	}
	return twinAnswer{}
}

// Twin reads the twin.
func (c *HubDevice) Twin() (desired, reported map[string]any) {
	c.T.Helper()
	c.RID++
	c.Publish(fmt.Sprintf("$iothub/twin/GET/?$rid=%d", c.RID), 0, "")
	a := c.answered("200")
	desired, _ = a.Body["desired"].(map[string]any)
	reported, _ = a.Body["reported"].(map[string]any)
	return desired, reported
}

// Report patches reported properties and waits for the answer.
func (c *HubDevice) Report(patch string) {
	c.T.Helper()
	c.RID++
	c.Publish(fmt.Sprintf("$iothub/twin/PATCH/properties/reported/?$rid=%d", c.RID), 0, patch)
	c.answered("204")
}

// Change waits for the next notification.
func (c *HubDevice) Change() map[string]any {
	c.T.Helper()
	select {
	case d := <-c.Desired:
		return d
	case <-c.MQTT.Done():
		c.T.Fatalf("%s has lost its connection", c.Ref)
	case <-time.After(Within):
		c.T.Fatalf("%s is told nothing", c.Ref)
	}
	return nil
}

// Close ends the connection, which may be gone already.
func (c *HubDevice) Close() {
	_ = c.MQTT.Disconnect(&paho.Disconnect{})
	<-c.MQTT.Done()
}
