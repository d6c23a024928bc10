package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/files/store"
)

// ErrNotShared is wrapped by the errors of [Watch.CheckWrite].
var ErrNotShared = errors.New("the nodes of the cluster do not share their file storage")

// Remedy tells the operator how to get rid of ErrNotShared.
const Remedy = "set files.dir on every node to the same shared directory, or set files.account"

const (
	// lookEvery is how often the watch looks for nodes that it has to check.
	lookEvery = 500 * time.Millisecond
	// If a node has failed the check or has not answered, the watch asks again after retryAfter. The
	// wait doubles up to recheckAfter, because nodes of earlier versions log each request. Nodes that
	// have passed are asked again after recheckAfter, because a volume can be unmounted.
	retryAfter   = 2 * time.Second
	recheckAfter = 30 * time.Second
)

// Peer is another node of the cluster.
type Peer struct {
	Node string
	// Process identifies the node's running process. It is "" if the node cannot be reached.
	Process string
}

// Directory is the directory that the nodes should share. [store.Store] and [store.MarkerDir]
// implement it.
type Directory interface {
	PlaceMarker(name string) error
	HasMarker(name string) (bool, error)
}

// Options configure a Watch. Store, Peers and Ask are required.
type Options struct {
	Store Directory
	// Setting is the configuration key of the directory; "" is files.dir.
	Setting string
	Node    string // the name of this node
	// AssumeShared is the answer for a node that has not reported. It should be true if the operator
	// has chosen the directory, and false if the directory is the default one.
	AssumeShared bool
	// Peers returns the other nodes, including those that are down but are expected to come back. It
	// must not block.
	Peers func() []Peer
	// Ask calls [Watch.Report] on the other nodes and returns the reports that it receives.
	Ask    func(context.Context) []Report
	Logger *slog.Logger     // nil discards
	Now    func() time.Time // nil is time.Now
}

// Watch checks the other nodes of a cluster in three steps:
//
//  1. This node asks the others for a report.
//  2. Each of them creates a marker file with a random name in its directory and reports the name.
//  3. This node looks for each marker in its own directory.
//
// Comparing the configured paths would not work, because the same path can be a different volume on
// each machine. An ID stored in the directory would be duplicated by copying the directory. Looking
// for markers without asking would mistake a node that is starting, or that runs an earlier version,
// for a node with another directory.
type Watch struct {
	o      Options
	marker string

	mu       sync.Mutex // guards the following
	results  map[string]result
	rejected time.Time // when CheckWrite last failed

	// Only the goroutine that calls Check uses the following.
	asked      time.Time
	askedPeers []Peer
	retry      time.Duration // the current wait between requests
	logged     string        // the cause that was logged last
}

// result is the outcome of the latest check of a node.
type result struct {
	process string
	shared  bool
}

// Report is what nodes send each other.
type Report struct {
	Node   string `json:"node"`
	Marker string `json:"marker,omitempty"` // "" if the node has no directory, as with an external storage account
}

// New returns a Watch that has not checked any node yet.
func New(o Options) *Watch {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Setting = cmp.Or(o.Setting, "files.dir")
	return &Watch{o: o, marker: store.NewMarker(o.Node), results: map[string]result{}}
}

// Report creates this node's marker if it is missing, and returns the report for another node.
func (w *Watch) Report() (Report, error) {
	if err := w.o.Store.PlaceMarker(w.marker); err != nil {
		return Report{}, fmt.Errorf("cannot create the marker file in %s that shows whether the nodes share their file storage: %w", w.o.Setting, err)
	}
	return Report{Node: w.o.Node, Marker: w.marker}, nil
}

// Status is the result of the checks.
type Status struct {
	// Cause says which nodes do not share this node's directory. It is "" if all nodes do.
	Cause string
	// Rejected is when a write was last rejected, or the zero time if none was.
	Rejected time.Time
}

// Status returns the current result. It never waits for another node.
func (w *Watch) Status() Status {
	peers := w.o.Peers()
	w.mu.Lock()
	defer w.mu.Unlock()
	var apart []string
	for _, p := range peers {
		if r, checked := w.results[p.Node]; checked && !r.shared || !checked && !w.o.AssumeShared {
			apart = append(apart, p.Node)
		}
	}
	s := Status{Rejected: w.rejected}
	switch slices.Sort(apart); {
	case len(apart) == 0:
	case w.o.AssumeShared:
		s.Cause = fmt.Sprintf("%s on node %s is not the directory used by %s", w.o.Setting, w.o.Node, nodeList(apart))
	default:
		s.Cause = fmt.Sprintf("%s is not set on node %s, so its files are not visible to %s", w.o.Setting, w.o.Node, nodeList(apart))
	}
	return s
}

// nodeList names the first few nodes, so that an error message stays short in a large cluster.
func nodeList(nodes []string) string {
	const most = 3
	switch {
	case len(nodes) == 1:
		return "node " + nodes[0]
	case len(nodes) > most:
		return fmt.Sprintf("nodes %s and %d more", strings.Join(nodes[:most], ", "), len(nodes)-most)
	}
	return "nodes " + strings.Join(nodes, ", ")
}

// CheckWrite returns an error that wraps ErrNotShared if another node would not see a new file.
func (w *Watch) CheckWrite() error {
	cause := w.Status().Cause
	if cause == "" {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rejected = w.o.Now()
	return fmt.Errorf("%w: %s; %s", ErrNotShared, cause, Remedy)
}

// Run checks the other nodes and logs each change of the result until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	for w.look(ctx); pause.Tick(ctx, lookEvery); {
		w.look(ctx)
	}
}

// Check asks the other nodes if their reports are due, and returns the result. It is for a caller
// that does not use Run, and must not be called from two goroutines at once.
func (w *Watch) Check(ctx context.Context) Status {
	peers := w.o.Peers()
	if slices.ContainsFunc(peers, func(p Peer) bool { return !slices.Contains(w.askedPeers, p) }) {
		w.retry = 0
	}
	if w.isDue(peers) {
		w.asked, w.askedPeers, w.retry = w.o.Now(), slices.Clone(peers), min(max(retryAfter, 2*w.retry), recheckAfter)
		w.check(peers, w.o.Ask(ctx))
	}
	return w.Status()
}

func (w *Watch) look(ctx context.Context) {
	switch cause := w.Check(ctx).Cause; {
	case cause == w.logged || ctx.Err() != nil:
	case cause == "":
		w.logged = cause
		w.o.Logger.Info("file uploads are accepted again")
	default:
		w.logged = cause
		w.o.Logger.Warn("file uploads are rejected because "+ErrNotShared.Error(), "cause", cause, "next", Remedy)
	}
}

// isDue forgets the nodes that have left, and reports whether it is time to ask the others.
func (w *Watch) isDue(peers []Peer) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.results, func(node string, _ result) bool {
		return !slices.ContainsFunc(peers, func(p Peer) bool { return p.Node == node })
	})
	waited := w.o.Now().Sub(w.asked).Abs()
	return slices.ContainsFunc(peers, func(p Peer) bool {
		passed := w.results[p.Node] == result{p.Process, true}
		return p.Process != "" && (waited >= recheckAfter || waited >= w.retry && !passed)
	})
}

// check looks for the marker in each report. A node that sent no report keeps its earlier result.
func (w *Watch) check(peers []Peer, reports []Report) {
	for _, r := range reports {
		at := slices.IndexFunc(peers, func(p Peer) bool { return p.Node == r.Node })
		shared, err := w.o.Store.HasMarker(r.Marker)
		if at < 0 || err != nil { // A failing disk says nothing about the other node.
			continue
		}
		w.mu.Lock()
		w.results[r.Node] = result{peers[at].Process, shared}
		w.mu.Unlock()
	}
}
