package archive

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/file"
	"github.com/gemello/gemello/sinks/rows"
)

// spoolDir is the directory in the data directory that becomes file.Options.SpoolDir.
const spoolDir = "sink-spool"

// markerCall asks another node for its marker in archive.dir.
var markerCall = nodecall.Call[markerRequest, sharing.Report]{Prefix: `{"archive":true`}

type markerRequest struct {
	Archive bool `json:"archive"`
}

// Options configure an Archive.
type Options struct {
	Data string // the node's data directory
	// Sinks are the options of all file sinks. Open sets SpoolDir and CheckShared.
	Sinks file.Options
	Node  string // the name of this node
	// Chosen is true if the operator has set archive.dir. Nodes that cannot be asked are then assumed
	// to share the directory.
	Chosen bool
	// Peers returns the other nodes of the cluster. If Peers is nil, the node is alone.
	Peers func() []sharing.Peer
	// Cluster reaches the [Archive.Calls] of the other nodes.
	Cluster nodecall.Peers
}

// Archive creates the file sinks of a node.
type Archive struct {
	sinks    file.Options
	watch    *sharing.Watch
	checking chan struct{} // holds a token while the watch asks the other nodes
}

// Open removes the rows that an earlier process has left in the data directory.
func Open(o Options) (*Archive, error) {
	a := &Archive{sinks: o.Sinks, checking: make(chan struct{}, 1)}
	a.sinks.SpoolDir = filepath.Join(o.Data, spoolDir)
	if err := os.RemoveAll(a.sinks.SpoolDir); err != nil {
		return nil, fmt.Errorf("cannot remove the temporary files of sinks: %w", err)
	}
	a.watch = sharing.New(sharing.Options{
		Store: store.MarkerDir(o.Sinks.ArchiveDir), Setting: "archive.dir", Node: o.Node, AssumeShared: o.Chosen, Peers: o.Peers,
		Ask: func(ctx context.Context) []sharing.Report {
			reports, _, _ := markerCall.AskAll(ctx, o.Cluster, markerRequest{Archive: true}) // a node without a readable report keeps its last result
			return reports
		},
		Now: o.Sinks.Now,
	})
	if o.Peers != nil {
		a.sinks.CheckShared = a.checkShared
	}
	return a, nil
}

// Unopened returns an archive whose sinks can be built, but must not run.
func Unopened(dir string) *Archive { return &Archive{sinks: file.Options{ArchiveDir: dir}} }

// NewSink returns the sink for a definition. columns returns the current columns of its topic.
func (a *Archive) NewSink(def definition.Sink, columns func() []rows.Column) (sinks.Sink, error) {
	o := a.sinks
	o.Columns = columns
	sink, err := file.New(def, o)
	if err != nil {
		return nil, err
	}
	return sink, nil
}

// checkShared asks the other nodes only when a sink uses a folder, so that a cluster without such a
// sink never creates archive.dir.
func (a *Archive) checkShared(ctx context.Context) error {
	select {
	case a.checking <- struct{}{}:
		defer func() { <-a.checking }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if cause := a.watch.Check(ctx).Cause; cause != "" {
		return fmt.Errorf("a cluster can write only to a folder that all nodes share, but %s; set archive.dir on every node to the same shared directory, or use an S3 bucket or an Azure container", cause)
	}
	return nil
}

// Calls returns the handler for the requests of other nodes' archives.
func (a *Archive) Calls() nodecall.Router {
	return nodecall.Router{markerCall.Handle(func(markerRequest) (sharing.Report, error) { return a.watch.Report() })}
}
