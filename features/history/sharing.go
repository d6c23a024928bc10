package history

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/files/sharing"
)

const (
	// markersDir has a file for each node of a cluster. Package sharing explains their purpose.
	markersDir    = "_nodes/"
	markerTimeout = 5 * time.Second
)

// markerCall asks another node for its marker.
var markerCall = nodecall.Call[markerRequest, sharing.Report]{Prefix: `{"historyMarker":true`}

type markerRequest struct {
	Marker bool `json:"historyMarker"`
}

// watchSharing returns the watch that checks whether all nodes use the same location. It returns nil
// for a node that is alone.
func watchSharing(p *hub.Parts, location destination.Store) *sharing.Watch {
	if p.OtherNodes == nil {
		return nil
	}
	return sharing.New(sharing.Options{
		Store: markers{location}, Setting: "history.location", Node: p.Node, AssumeShared: true, Peers: p.OtherNodes, Now: p.Clock.Now,
		Ask: func(ctx context.Context) []sharing.Report {
			reports, _, _ := markerCall.AskAll(ctx, p.Actors, markerRequest{Marker: true}) // a node without a readable report keeps its last result
			return reports
		},
	})
}

// markers is a [sharing.Directory] in a folder or a bucket.
type markers struct{ store destination.Store }

func (m markers) HasMarker(name string) (bool, error) {
	if name == "" { // the other node keeps no history
		return false, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), markerTimeout)
	defer cancel()
	// Exists would take wrong credentials for a missing file, and so for another location.
	f, err := m.store.Open(ctx, markersDir+name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, f.Close()
}

// PlaceMarker also removes the markers of the node's earlier processes.
func (m markers) PlaceMarker(name string) error {
	if found, err := m.HasMarker(name); found || err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), markerTimeout)
	defer cancel()
	node, _, _ := strings.Cut(name, "-")
	earlier, err := m.store.List(ctx, markersDir+node+"-")
	if err != nil {
		return err
	}
	for _, f := range earlier {
		if f.Name != markersDir+name { // another request may have just placed this marker
			_ = m.store.Remove(ctx, f.Name) // the next process tries again
		}
	}
	return m.store.Put(ctx, markersDir+name, "text/plain", func(w io.Writer) error {
		_, err := io.WriteString(w, "\n")
		return err
	})
}
