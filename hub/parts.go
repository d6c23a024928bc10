package hub

import (
	"context"
	"net/netip"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/claims"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/topicread"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/sinks/rows"
)

// Parts are what a [Feature] or an [Extension] can use of the running node.
type Parts struct {
	*Env
	Config     *config.Config
	Actors     *actors.Node
	Log        *eventlog.Log
	Access     *admission.Hub
	DeviceCAs  *admission.DeviceCAs
	Files      *files.Files
	Sealer     *credential.Sealer
	Schemas    *schemastore.Registries
	Registerer prometheus.Registerer
	Memory     *memory.Guard
	// Topics claims the topics of [Feature.Topics].
	Topics claims.Topics
	// Lead has one node of the hub run a job. Only [Feature.Open] may call it, on each node that can run the job.
	Lead func(lead.Job) *lead.Role
	// DiskFree returns the free bytes on the disk of the data directory, and false if they are unknown.
	DiskFree func() (int64, bool)
	// Users returns the hub's users as this node knows them. It does not wait for the log.
	Users func() *users.Directory
	// Groups finds the devices of users who are limited to a group.
	Groups group.Finder
	// GroupTags returns the tags that the groups depend on. It does not wait for the log.
	GroupTags func() protect.Tags
	// AcceptsService reports whether the IP filter lets a service or a user connect from an address.
	AcceptsService func(netip.Addr) bool
	// Refused adds an entry to the list that "gemello refusals" shows.
	Refused func(ingest.Refusal)
	// Trouble returns why the node cannot write to its disk, or nil if it can.
	Trouble func() error
	// LogOutage is for [outage.Watch], if a feature serves clients outside of the node's HTTP requests. It may be nil.
	LogOutage outage.Check
	// OtherNodes lists the cluster's other nodes, including failed nodes. It is nil if the node is alone.
	OtherNodes func() []sharing.Peer
	// HTTPSHost is the host name of the HTTPS listener, with the port unless that is 443.
	HTTPSHost string
	// Past runs SQL over past messages. It is nil until the feature that sets [Hooks.Past] is open.
	Past pastsql.Service
	// Rewriter replaces the readings of past messages. It is set together with Past.
	Rewriter pastsql.Rewriter
	// Issuer issues the certificates of devices. It is nil on an edge gateway, and until the feature that
	// sets [Hooks.Issuer] is open.
	Issuer issuance.Issuer
}

func (n *nodeServers) parts(access *admission.Hub) *Parts {
	return &Parts{
		Env: n.Env, Config: n.cfg, Actors: n.node, Log: n.log, Access: access, DeviceCAs: n.cas, Files: n.files, Sealer: n.sealer, Schemas: n.node.Catalog.Schemas,
		Registerer: n.registry, Refused: n.refusals.Note, Trouble: n.disk.Trouble, OtherNodes: n.sharingOptions().Peers, HTTPSHost: n.filesHost(""),
		Memory: n.memory, DiskFree: n.disk.free, Users: n.accounts().Users, Topics: claims.Topics{Node: n.node, Log: n.log, Hub: n.cfg.Hub},
		Groups: n.groups, GroupTags: n.groupTags.OfGroups, Lead: n.leading.Add, LogOutage: n.logOutage(),
	}
}

// AdminURL returns the address of the node's admin API and console, or "" if that listener is off.
func (p *Parts) AdminURL() string { return adminURL(p.Config, p.Listeners) }

// FindTopic returns an error that helps the user if a topic does not exist.
func (p *Parts) FindTopic(ctx context.Context, topic string) error {
	return topicread.Reader{Log: p.Log, Hub: p.Config.Hub}.Find(ctx, topic)
}

// DeclaredColumns returns the columns of a topic that are known without reading a record.
func (p *Parts) DeclaredColumns(topic string) []rows.Column {
	return topicread.DeclaredColumns(p.Actors, p.Config.Hub, topic)
}

// ApplySection calls apply for a section of the configuration, and records that the section was
// applied. If whole is false, a node of a cluster has restarted with an unchanged section. Then apply
// must only add what the hub lacks, or it would undo later changes.
func (p *Parts) ApplySection(name string, section any, apply func(whole bool) error) error {
	s, err := openSections(p.Config, p.Env)
	if err != nil {
		return err
	}
	return s.apply(name, section, apply)
}
