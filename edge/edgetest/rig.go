package edgetest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/relay"
	"github.com/gemello/gemello/persistence/logtest"
)

const (
	// GatewayID is the ID of the gateway's edge device.
	GatewayID = "gw1"
	// Key is the key of every device that the rig creates.
	Key = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
)

// Rig is a hub with one edge device and its gateway.
type Rig struct {
	Hub     *Node   // the first of Nodes, which owns all partitions
	Nodes   []*Node // of the hub
	Gateway *Node
	Link    *relay.Relay // leads to the HTTPS ports of the hub's nodes in turn
	Kafka   string       // address of the hub's log

	t     *testing.T
	scope string
}

// New starts a hub with the given number of nodes and creates the edge device. The test starts the
// gateway, after it has changed the gateway's configuration and created the first children.
func New(t *testing.T, nodes int) *Rig {
	t.Helper()
	r := &Rig{t: t}
	r.startHub(nodes)
	var err error
	if r.Link, err = relay.Start("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Link.Close)
	r.Retarget()
	var created struct{ DeviceScope string }
	r.decode(r.CreateDevice(GatewayID, `"capabilities":{"iotEdge":true}`), &created)
	r.scope = created.DeviceScope
	ca, err := os.ReadFile(r.Hub.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	c := config.DefaultGateway()
	c.Edge.Engine = filepath.Join(t.TempDir(), "no-engine") // a test must not reach the machine's containers
	c.Edge.KeepAlive = config.Duration(time.Second)
	c.Edge.HubCA = configtest.File(t, "hub-ca.pem", string(ca))
	c.Edge.Connection = configtest.File(t, "connection", "HostName="+r.Link.Addr()+";DeviceId="+GatewayID+";SharedAccessKey="+Key+"\n")
	r.Gateway = newNode(t, "gateway", c, func(ctx context.Context, o hub.Options) error { return edge.Serve(ctx, o, features.Options{}) })
	return r
}

func (r *Rig) startHub(nodes int) {
	r.t.Helper()
	var key string
	if nodes > 1 {
		log := logtest.Serve(r.t, logtest.Options{})
		r.Kafka, key = log.Addr(), configtest.File(r.t, "hub.key", Key)
	}
	for i := range nodes {
		c := config.Default()
		c.Log.Partitions, c.Log.Listen = max(2, nodes), config.Addresses{"127.0.0.1:0"}
		if nodes > 1 {
			gossip, err := freeport.Loopback()
			if err != nil {
				r.t.Fatal(err)
			}
			c.Log.Kafka, c.Secrets.KeyFile, c.Cluster.Listen, c.Node.Name = []string{r.Kafka}, key, gossip, "node"+strconv.Itoa(i)
			if i > 0 {
				// Otherwise partitions would move after 30 seconds, or whenever the first node stalls for
				// a few, and a request that crosses a move can fail although it has been carried out.
				c.Cluster.Weight = 0
			}
		}
		n := newNode(r.t, "hub"+strconv.Itoa(i), c, hub.Serve)
		n.Features = features.All(features.Options{})
		n.Start()
		r.Nodes = append(r.Nodes, n)
	}
	// Stopping the members together is quicker.
	r.t.Cleanup(func() {
		var all sync.WaitGroup
		for _, n := range r.Nodes {
			all.Go(n.Stop)
		}
		all.Wait()
	})
	r.Hub = r.Nodes[0]
	r.Kafka = r.Hub.Info.Kafka[0]
}

// Retarget points the link at the current ports of the hub's nodes, or of the given nodes.
func (r *Rig) Retarget(nodes ...*Node) {
	if nodes == nil {
		nodes = r.Nodes
	}
	var targets []string
	for _, n := range nodes {
		targets = append(targets, n.Addr("https"))
	}
	r.Link.SetTargets(targets...)
}

// CreateDevice creates a device on the hub, with further JSON members, and returns its identity.
func (r *Rig) CreateDevice(id string, members ...string) string {
	r.t.Helper()
	body := fmt.Sprintf(`{"deviceId":%q,"authentication":{"type":"sas","symmetricKey":{"primaryKey":%q,"secondaryKey":%[2]q}}`, id, Key)
	for _, m := range members {
		body += "," + m
	}
	return r.Hub.Must(http.MethodPut, "/devices/"+url.PathEscape(id), body+"}")
}

// CreateChild creates a child of the gateway on the hub.
func (r *Rig) CreateChild(id string) {
	r.t.Helper()
	r.CreateDevice(id, fmt.Sprintf(`"deviceScope":%q`, r.scope))
}

// Token returns a token for a path such as "devices/d1", signed with Key for the hub's name.
func (r *Rig) Token(path string) string {
	r.t.Helper()
	key, err := credential.ParseKey(Key)
	if err != nil {
		r.t.Fatal(err)
	}
	return credential.Sign("127.0.0.1/"+path, time.Now().Add(time.Hour), key, "")
}

func (r *Rig) decode(text string, into any) {
	r.t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		r.t.Fatalf("%v in %s", err, text)
	}
}
