package hub

import (
	"crypto/tls"
	"log/slog"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/monitor"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/cutnet"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/sockets"
)

// certificateCheck is how often certificate files are looked at.
const certificateCheck = 10 * time.Second

// Env is what serve prepares for the node: everything that can be wrong
// with a machine or a configuration has been found before Run is called.
type Env struct {
	Logger     *slog.Logger
	Data       *datadir.Dir
	Node       string // the name that the directory keeps
	HubKey     []byte // 32 bytes
	AdminToken string
	Identity   *pki.Identity
	TLS        *tls.Config // for mqtts, https, and admin off loopback; clone before changing
	Listeners  *listen.Listeners
	Monitor    *monitor.Endpoint // the handler of the metrics listener
	Pools      *share.Registry   // the limited resources that callers share; nil lists none
	Clock      *nodetime.Clock
	Drain      *Drain
	Features   []Feature
	Extension  Extension
	Adopt      bool
	Rehearsal  bool          // the node runs a copy of a hub for a test, and must send nothing to others
	Version    string        // of the binary
	SyncDelay  time.Duration // of the node's own log, to measure as on a slower disk

	Network       sockets.Network // for every listener and connection, also of a feature; nil is the machine's
	NoMemoryWatch bool            // see Options

	// What gemello verify asks of the nodes that it starts, and nobody else may.
	Devices      func(ingest.Hub) ingest.Hub
	NewTerm      host.NewTerm
	Peers        func(actors.Peers) actors.Peers
	FlushRecords int64
	FreeFile     string      // holds how many bytes are free on the disk
	Cuts         *cutnet.Net // blocks traffic to the log and to other nodes, on the machine's network; nil blocks nothing
	// Ready is called by Run once every listener is served; it writes
	// run.json, after which commands find the node.
	Ready func() error

	marks *setback.Memory // nil unless Serve runs the node
}

// IsGateway reports whether the node is an edge gateway.
func (e *Env) IsGateway() bool { return e.Extension.Open != nil }
