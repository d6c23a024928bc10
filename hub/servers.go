package hub

import (
	"context"
	"time"

	actor "github.com/oklog/run"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/bridges"
	"github.com/gemello/gemello/hub/clusterwatch"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/figures"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/hub/monitor"
	"github.com/gemello/gemello/hub/pipelineadmin"
	"github.com/gemello/gemello/hub/refusals"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/hub/transfer"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/files"
)

// nodeServers are the listeners of a running node.
type nodeServers struct {
	cfg      *config.Config
	Env      *Env
	disk     *nodeDisk
	floor    *retentionFloor
	writes   *startWrites
	node     *actors.Node
	log      *eventlog.Log
	registry *figures.Registry
	sealer   *credential.Sealer
	policies *admission.Policies
	memory   *memory.Guard
	cas      *admission.DeviceCAs
	started  time.Time
	watch    *clusterwatch.Watch
	pressure *topicadmin.PressureWatch
	holds    topicadmin.HoldWatch
	setbacks *setback.Watch
	refusals *refusals.Recent
	figures  *figures.Recorder
	files    *files.Files
	blobJobs *transfer.Jobs
	bridges  *bridges.Bridges

	pipelines pipelineadmin.Pipelines
	doubts    api.Doubts
	groups    *groups.Finder
	groupTags *groups.Tags

	features  featureSet
	resources resourceapi.Catalog
	leading   *lead.Roles
	role      *Role

	coreProbe monitor.CoreProbe
}

// serve answers on all listeners until ctx ends, the node has drained, or one of them fails.
func (n *nodeServers) serve(ctx context.Context) error {
	s := n.Env.Drain.serving(ctx, n.node, n.Env.Logger)
	defer s.end()
	ctx = s.Context
	in, err := n.openAccess(ctx)
	if err != nil {
		return err
	}
	defer n.node.FollowGateways(in.limiter.Share)()
	if n.files, err = n.openFiles(in.filters); err != nil {
		return err
	}
	defer n.files.Close()
	n.openGroups()
	defer n.groups.Close()
	n.leading = n.node.NewRoles()
	parts := n.parts(in.access)
	parts.AcceptsService = in.filters.Accepts(ipfilter.Service)
	if n.features, err = openFeatures(n.Env.Features, parts); err != nil {
		return err
	}
	defer n.leading.KeepLeases(ctx)()
	defer n.features.close()
	n.floor.features.Store(&n.features)
	for _, h := range n.features {
		n.groupTags.Add(h.TagReaders, h.TagWriters)
	}
	n.pipelines = pipelineadmin.Pipelines{Node: n.node, Repairs: n.features.repairs(), Past: parts.Past, Rewriter: parts.Rewriter, Gateway: parts.IsGateway()}
	n.doubts = parts.Past
	n.node.Catalog.SetSourceRetention(n.pipelines.SourceRetention)
	n.pipelines.LogRetention(ctx, n.Env.Logger, n.cfg.Pipelines)
	n.node.SetPatchCheck(n.groupTags.StepCheck(n.Env.Clock.Now))
	if n.role, err = n.openRole(ctx, parts); err != nil {
		return err
	}
	n.openResources()
	n.openProtocols(in)
	if err := n.openBackground(ctx); err != nil {
		return err
	}
	health := clusterwatch.CutHealth{Health: diskHealth{healthAdapter{n}, n.disk, n.pressure, n.node.HasOthers}, Aside: n.node.SteppedAside}
	shared, err := n.sharedPort(in, health)
	if err != nil {
		return err
	}
	admin, err := n.admin(ctx, in.filters, health)
	if err != nil {
		return err
	}
	if err := n.answerCalls(admin); err != nil {
		return err
	}
	var g actor.Group
	n.addBackground(&g, s, in, admin)
	n.addDeviceListeners(&g, s, in)
	n.addHTTP(&g, s, "https", shared)
	n.addHTTP(&g, s, "admin", admin)
	defer n.startMonitoring(health)()
	if err := n.disk.ready(n.Env.Ready, n.Env.Logger); err != nil {
		stopGate(in.mqtt)
		return err
	}
	if err := g.Run(); err != nil {
		return err
	}
	n.resign(ctx)
	if !n.node.HasOthers() {
		n.leading.AwaitAll(ctx)
	}
	return nil
}

// resignWithin bounds how long a stop waits for the log to record that it is a clean one.
const resignWithin = 4 * time.Second

// resign tells the other nodes that this one stops cleanly.
func (n *nodeServers) resign(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resignWithin)
	defer cancel()
	if err := n.node.Resign(ctx); err != nil {
		n.Env.Logger.Warn("cannot record that this node is shutting down cleanly; other nodes will report it as gone", "err", err, "next", clusterwatch.ForgetAdvice(n.Env.Node))
	}
}

// answerCalls makes the node answer the calls of other nodes.
func (n *nodeServers) answerCalls(admin *api.Admin) error {
	router := nodecall.Router{storageCall.Handle(n.reportStorage)}
	router = append(router, n.leading.Calls()...)
	router = append(router, admin.Calls()...)
	router = append(router, n.features.calls()...)
	if err := router.Check(); err != nil {
		return err
	}

	n.node.SetReporter(router.Answer)
	return nil
}
