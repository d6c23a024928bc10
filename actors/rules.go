package actors

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/cluster/peers"
)

// absentFor is how long the rules wait for a node that has left the members: it may come back
// with the build that it had.
const absentFor = 2 * time.Minute

// startRules refuses a hub whose rules only a newer build knows. A node that has the log for
// itself completes the upgrade at once, before any core starts.
func (n *Node) startRules(ctx context.Context) error {
	for _, g := range n.options.Gates {
		if g.Level <= BaseLevel {
			return fmt.Errorf("internal error: the upgrade gate of %s has the level %d, which older builds have too; choose a level above %d", g.What, g.Level, n.level())
		}
	}
	version, err := n.settings.Rules()
	switch rules := partition.Rules(version); {
	case err != nil:
		return err
	case rules > partition.NewestRules:
		return fmt.Errorf("the hub's pipelines use version %d of the processing rules, but this build supports only versions up to %d; start this node with the newer build that the hub last ran", rules, partition.NewestRules)
	case n.options.Peers != nil:
		return nil
	}
	return n.completeUpgrade(ctx, partition.Rules(version))
}

// completeUpgrade turns on what the hub may use only when all of its nodes run this build: the features
// behind the gates, and the newest rules if the hub follows older ones.
func (n *Node) completeUpgrade(ctx context.Context, rules partition.Rules) error {
	for _, g := range gates(n.options.Gates) {
		if n.settings.Has(g.setting) {
			continue
		}
		if err := g.open(ctx, n.settings); err != nil {
			return fmt.Errorf("cannot record that all nodes support the feature %s: %w", g.feature, err)
		}
		n.logger.Info("all nodes are upgraded; " + g.opened)
	}
	if rules >= partition.NewestRules {
		return nil
	}
	return n.raiseRules(ctx)
}

// storesRefusals reports whether all nodes store why they refuse a request, as every release with
// version 4 of the rules does.
func (n *Node) storesRefusals() bool {
	version, err := n.settings.Rules()
	return err == nil && partition.Rules(version) >= partition.Rules4
}

func (n *Node) raiseRules(ctx context.Context) error {
	if err := n.settings.RaiseRules(ctx, uint32(partition.NewestRules)); err != nil {
		return fmt.Errorf("cannot upgrade the hub to the new pipeline processing rules: %w", err)
	}
	n.logger.Info("all nodes are upgraded; new and changed pipelines now use this build's processing rules", "rules", partition.NewestRules)
	return nil
}

// upgrade raises the hub's rules when all of its nodes know the newest version. Nodes announce
// the version that they know as [peers.Member.Formats]; f558cfa9 announces 1. Each [gate] waits in
// the same way for the level of the members.
//
// The members alone would not do: a node that has just started, or that is cut off, sees only
// itself. So the rules also wait for what the log says of other nodes:
//
//   - for every owner of a partition that is not a member;
//   - for absentFor, for every node that has advertised an address and is not a member.
//
// Only the goroutine that reconciles the settings uses an upgrade.
type upgrade struct {
	added  []Gate               // by features
	missed map[string]time.Time // since when advertised processes have been absent
	logged string               // the newest line about nodes with an older build
}

// fleetView is what one process knows of the hub's processes.
type fleetView struct {
	members    []peers.Member
	owners     []string // processes that have a partition
	advertised []string // processes that have an address in the settings
}

// older returns the names of the members that don't know a version of the rules, sorted.
func (v *fleetView) older(rules partition.Rules) (nodes []string) {
	for _, m := range v.members {
		if m.Formats < int(rules) {
			nodes = append(nodes, m.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// below returns the names of the members that have not reached a level, sorted.
func (v *fleetView) below(level int) (nodes []string) {
	for _, m := range v.members {
		if levelOf(m) < level {
			nodes = append(nodes, m.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// awaited returns the names of the nodes that may lack the newest rules or a feature, sorted.
func (u *upgrade) awaited(v *fleetView, now time.Time) []string {
	nodes := v.older(partition.NewestRules)
	for _, g := range gates(u.added) {
		nodes = append(nodes, v.below(g.level)...)
	}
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
		if missed[process] = since; now.Sub(since) < absentFor {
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
		return nil
	}
	version, err := n.settings.Rules()
	if err != nil {
		return err
	}
	v := n.fleetView()
	rules := partition.Rules(version)
	var notice string
	lacking, concernsPipelines := n.lacking(rules)
	if lacking == "" {
		notice, concernsPipelines = v.tooOld(rules, u.added)
	} else if nodes := u.awaited(v, n.now()); len(nodes) > 0 {
		notice = lacking + " until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
	} else if err := n.completeUpgrade(ctx, rules); err != nil {
		return err
	}
	if concernsPipelines {
		n.Runner.SetUpgradeNotice(notice)
	} else {
		n.Runner.SetUpgradeNotice("")
	}
	if notice != u.logged && notice != "" {
		n.logger.Warn(notice)
	}
	u.logged = notice
	return nil
}

// lacking describes the oldest feature that the hub does not use yet, and reports whether the feature
// concerns pipelines. The description is empty if the upgrade is complete.
func (n *Node) lacking(rules partition.Rules) (description string, pipelines bool) {
	if rules < partition.NewestRules {
		return "pipelines use the previous build's processing rules", true
	}
	for _, g := range gates(n.options.Gates) {
		if !n.settings.Has(g.setting) {
			return g.closed, g.pipelines
		}
	}
	return "", false
}

// tooOld returns a notice about the members that lack what an upgraded hub uses, if there are any, and
// reports whether the notice concerns pipelines.
func (v *fleetView) tooOld(rules partition.Rules, added []Gate) (notice string, pipelines bool) {
	const format = "some nodes run a build that is too old for %s; upgrade or stop these nodes: %s"
	if nodes := v.older(rules); len(nodes) > 0 {
		return fmt.Sprintf(format, "this hub's pipelines", strings.Join(nodes, ", ")), true
	}
	for _, g := range gates(added) {
		if nodes := v.below(g.level); len(nodes) > 0 && g.tooOld != "" {
			return fmt.Sprintf(format, g.tooOld, strings.Join(nodes, ", ")), g.pipelines
		}
	}
	return "", false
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
