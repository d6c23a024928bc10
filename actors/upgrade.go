package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/eventlog"
)

// absentFor is how long an upgrade waits for a node that has left the members: it may come back
// with the build that it had.
const absentFor = 2 * time.Minute

// checkNeighbors refuses a hub that this node cannot join, and reports whether the node may complete the upgrade before
// its cores start. It writes nothing, so the earlier release can go on after a refusal.
func (n *Node) checkNeighbors(ctx context.Context) (alone bool, _ error) {
	stored, err := settings.Open(ctx, n.log, n.topics.Settings)
	if errors.Is(err, eventlog.ErrNoTopic) || eventlog.Denied(err) { // setting up the topics explains a missing permission
		return true, nil
	}
	if err != nil {
		return false, err
	}

	hub := n.hubToMigrate(stored)
	if err := hub.CheckKnown(); err != nil {
		return false, err
	}
	if n.options.Peers == nil || !stored.Has(settings.Hub) {
		return true, nil
	}
	return hub.CheckRoll(ctx)
}

func (n *Node) hubToMigrate(s *settings.Settings) *migration.Hub {
	return &migration.Hub{
		Name: n.options.Hub, Partitions: n.options.Partitions, Log: n.log, Settings: s,
		Now: func() time.Time { return n.clocks().Stamp }, Logger: n.logger, SealWebhook: n.options.SealWebhook,
	}
}

// completeUpgrade runs the migration before the cores start. No node of an earlier release may be left.
//
// On a full disk the node must run if it can, because only then can retention and commands free the space. So it leaves the
// migration to followUpgrade, unless a core would misread what is stored.
func (n *Node) completeUpgrade(ctx context.Context) error {
	if !migration.IsPending(n.settings) {
		return nil
	}

	hub := n.hubToMigrate(n.settings)
	if n.logIsFull() && hub.CanWait() {
		n.logger.Warn("the disk is full; the node starts, and new features and the migration wait for free space")
		return nil
	}

	// The log has a reserve for changes of the settings, so a full disk seldom stops the migration.
	err := hub.Migrate(ctx)
	if err != nil && n.logIsFull() && !n.settings.Has(settings.ChangesReady) {
		return fmt.Errorf("%w; the migration has changed nothing, so you can also start the release that the hub last ran, and free space there", err)
	}
	return err
}

// logIsFull reports whether the log is embedded, and has no space for ordinary records.
func (n *Node) logIsFull() bool {
	return !n.log.Remote() && n.options.Trouble != nil && errors.Is(n.options.Trouble(), disk.ErrFull)
}

// migrateLate runs the migration beside the cores, as soon as the log has space.
func (n *Node) migrateLate(ctx context.Context) error {
	if !migration.IsPending(n.settings) || n.logIsFull() {
		return nil
	}
	return n.hubToMigrate(n.settings).Migrate(ctx)
}

// upgrade finds out when all nodes of a cluster have the level of this build.
//
// The members alone would not do: a node that has just started, or that is cut off, sees only
// itself. So the upgrade also waits for what the log says of other nodes:
//
//   - for every owner of a partition that is not a member;
//   - for absentFor, for every node that has advertised an address and is not a member.
//
// Only the goroutine that reconciles the settings uses an upgrade.
type upgrade struct {
	missed map[string]time.Time // since when advertised processes have been absent
	logged string               // the newest line about nodes with an older build
}

// fleetView is what one process knows of the hub's processes.
type fleetView struct {
	members    []peers.Member
	owners     []string // processes that have a partition
	advertised []string // processes that have an address in the settings
}

// below returns the names of the members that have not reached a level, sorted.
func (v *fleetView) below(level int) (nodes []string) {
	for _, m := range v.members {
		if m.Level < level {
			nodes = append(nodes, m.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// awaited returns the names of the nodes that may run an earlier release, sorted.
func (u *upgrade) awaited(v *fleetView, now time.Time) []string {
	nodes := v.below(buildLevel)
	for _, process := range v.owners {
		if !slices.ContainsFunc(v.members, func(m peers.Member) bool { return m.Process == process }) {
			nodes = append(nodes, placement.NodeOf(process))
		}
	}
	missed := map[string]time.Time{}
	for _, process := range v.advertised {
		node := placement.NodeOf(process)
		if slices.ContainsFunc(v.members, func(m peers.Member) bool { return m.Node == node }) {
			continue
		}
		since, known := u.missed[process]
		if !known {
			since = now
		}
		missed[process] = since
		if now.Sub(since) < absentFor {
			nodes = append(nodes, node)
		}
	}
	u.missed = missed
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// followUpgrade completes the upgrade if no node is awaited, and otherwise tells the operator which
// nodes are.
func (n *Node) followUpgrade(ctx context.Context, u *upgrade) error {
	if n.owners == nil {
		return n.migrateLate(ctx)
	}

	var notice string
	v := n.fleetView()
	if !migration.IsPending(n.settings) {
		notice = v.tooOld()
	} else if nodes := u.awaited(v, n.now()); len(nodes) > 0 {
		notice = "new features and the migration wait until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
	} else if err := n.migrateLate(ctx); err != nil {
		return err
	}

	if notice != u.logged && notice != "" {
		n.logger.Warn(notice)
	}
	u.logged = notice
	return nil
}

// tooOld returns a notice about the members that lack what an upgraded hub uses, or "" if there are none.
func (v *fleetView) tooOld() string {
	nodes := v.below(buildLevel)
	if len(nodes) == 0 {
		return ""
	}
	return fmt.Sprintf("some nodes run a release that is too old for this hub's data; upgrade or stop these nodes: %s", strings.Join(nodes, ", "))
}

func (n *Node) fleetView() *fleetView {
	v := &fleetView{members: n.peers.View().Members, advertised: n.settings.AdvertisedProcesses(n.now())}
	n.owners.mu.Lock()
	defer n.owners.mu.Unlock()
	for p := range n.options.Partitions {
		if process, _ := n.owners.table.Owner(p); process != "" {
			v.owners = append(v.owners, process)
		}
	}
	return v
}
