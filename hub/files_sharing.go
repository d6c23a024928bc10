package hub

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/files/sharing"
)

// rejectedUploadShown is how long a rejected upload keeps the uploads component degraded.
const rejectedUploadShown = time.Hour

// storageCall asks another node for its marker in files.dir.
var storageCall = nodecall.Call[storageRequest, sharing.Report]{Prefix: `{"fileStorage":true`}

type storageRequest struct {
	FileStorage bool `json:"fileStorage"`
}

// sharingOptions connect the check for shared file storage to the cluster.
func (n *nodeServers) sharingOptions() sharing.Options {
	o := sharing.Options{Node: n.Env.Node, AssumeShared: n.cfg.Files.Dir != ""}
	if n.cfg.Cluster.Listen == "" {
		return o
	}
	o.Peers = func() []sharing.Peer { return sharingPeers(n.node.Outlook()) }
	o.Ask = func(ctx context.Context) []sharing.Report {
		reports, _, _ := storageCall.AskAll(ctx, n.node, storageRequest{FileStorage: true}) // a node without a readable report keeps its last result
		return reports
	}
	return o
}

// sharingPeers lists the other nodes. A node that has failed still counts, because it would not find
// the files that were uploaded in its absence.
func sharingPeers(o actors.Outlook) []sharing.Peer {
	processes := map[string]string{}
	for _, p := range o.Expected {
		processes[p.Node] = ""
	}
	for _, r := range o.Live { // sorted by start, so a node's newest process wins
		if r.Member {
			processes[r.Node] = r.Process
		}
	}
	delete(processes, o.Self)
	var peers []sharing.Peer
	for node, process := range processes {
		peers = append(peers, sharing.Peer{Node: node, Process: process})
	}
	return peers
}

// reportStorage answers storageCall.
func (n *nodeServers) reportStorage(storageRequest) (sharing.Report, error) {
	return n.files.SharingReport()
}

// uploadsComponents reports a cluster whose nodes do not share their files. Many clusters never use
// uploads, so a missing files.dir degrades the node only after a client has tried to upload. A
// files.dir that is not shared is always a mistake.
func (n *nodeServers) uploadsComponents() []api.Component {
	s := n.files.Sharing()
	if s.Cause == "" {
		return nil
	}
	c := api.Component{
		Name: "uploads", State: api.Available, Cause: s.Cause, Next: sharing.Remedy,
		Impact: "the node rejects file uploads, and cannot store imports, exports or consumer checkpoints in its blob storage",
	}
	if n.cfg.Files.Dir != "" || n.Env.Clock.Now().Sub(s.Rejected) < rejectedUploadShown {
		c.State = api.Degraded
	}
	return []api.Component{c}
}

// sharingMetric returns the gauge that shows whether the nodes share their files.
func sharingMetric(status func() sharing.Status) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_files_storage_shared",
		Help: "0 if the node rejects uploads because the nodes of the cluster do not share their file storage, otherwise 1.",
	}, func() float64 {
		if status().Cause != "" {
			return 0
		}
		return 1
	})
}
