package actors

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
)

// absentFor is how long the rules wait for a node that has left the members: it may come back
// with the build that it had.
const absentFor = 2 * time.Minute

// startRules refuses a hub whose rules only a newer build knows. A node that has the log for
// itself completes the upgrade at once, before any core starts.
func (n *Node) startRules(ctx context.Context) error {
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

// completeUpgrade turns on what the hub may use only when all of its nodes run this build: sequence
// numbers for events, actions, the new features of pipelines, provisioning, and the newest rules if the
// hub follows older ones.
func (n *Node) completeUpgrade(ctx context.Context, rules partition.Rules) error {
	if !n.settings.NumbersEvents() {
		if err := n.settings.Put(ctx, settings.EventNumbersEntry()); err != nil {
			return fmt.Errorf("cannot upgrade the hub to consecutive sequence numbers for events: %w", err)
		}
		n.logger.Info("all nodes are upgraded; new events now have consecutive sequence numbers")
	}
	if !n.settings.SinksReady() {
		if err := n.settings.Put(ctx, settings.SinksReadyEntry()); err != nil {
			return fmt.Errorf("cannot record that all nodes support sinks: %w", err)
		}
		n.logger.Info("all nodes are upgraded; sinks can now apply actions to devices")
	}
	if !n.settings.GraphsReady() {
		if err := n.settings.Put(ctx, settings.GraphsReadyEntry()); err != nil {
			return fmt.Errorf("cannot record that all nodes support the new features of pipelines: %w", err)
		}
		n.logger.Info("all nodes are upgraded; pipelines can now use joins, functions, reference data, twins and backfills")
	}
	if !n.settings.ProvisioningReady() {
		if err := n.createIDScope(ctx); err != nil {
			return fmt.Errorf("cannot create the ID scope for provisioning: %w", err)
		}
		n.logger.Info("all nodes are upgraded; devices can now register", "idScope", n.settings.IDScope())
	}
	if rules >= partition.NewestRules {
		return nil
	}
	return n.raiseRules(ctx)
}

// createIDScope gives the hub an ID scope, unless another node has just done so.
func (n *Node) createIDScope(ctx context.Context) error {
	return n.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[settings.IDScope] != nil {
			return nil, nil
		}
		return []settings.Entry{settings.NewIDScopeEntry()}, nil
	})
}

func (n *Node) raiseRules(ctx context.Context) error {
	if err := n.settings.RaiseRules(ctx, uint32(partition.NewestRules)); err != nil {
		return fmt.Errorf("cannot upgrade the hub to the new pipeline processing rules: %w", err)
	}
	n.logger.Info("all nodes are upgraded; pipelines now use this build's processing rules", "rules", partition.NewestRules)
	return nil
}

// upgrade raises the hub's rules when all of its nodes know the newest version. Nodes announce
// the version that they know as [peers.Member.Formats]; f558cfa9 announces 1. Sequence numbers for
// events wait in the same way, for [peers.Member.Numbers], actions for [peers.Member.Sinks], the new
// features of pipelines for [peers.Member.Graphs], and provisioning for [peers.Member.Provisions].
//
// The members alone would not do: a node that has just started, or that is cut off, sees only
// itself. So the rules also wait for what the log says of other nodes:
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

func hasSinks(m peers.Member) bool   { return m.Sinks }
func hasGraphs(m peers.Member) bool  { return m.Graphs }
func provisions(m peers.Member) bool { return m.Provisions }

// without returns the names of the members that lack a feature, sorted.
func (v *fleetView) without(has func(peers.Member) bool) (nodes []string) {
	for _, m := range v.members {
		if !has(m) {
			nodes = append(nodes, m.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// awaited returns the names of the nodes that may lack the newest rules or a feature, sorted.
func (u *upgrade) awaited(v *fleetView, now time.Time) []string {
	nodes := v.older(partition.NewestRules)
	for _, m := range v.members {
		if !m.Numbers || !m.Sinks || !m.Graphs || !m.Provisions {
			nodes = append(nodes, m.Node)
		}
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
	var notice string
	concernsPipelines := true
	rules := partition.Rules(version)
	hasPipelines := rules >= partition.NewestRules && n.settings.NumbersEvents() && n.settings.SinksReady() && n.settings.GraphsReady()
	if hasPipelines && n.settings.ProvisioningReady() {
		if nodes := v.older(rules); len(nodes) > 0 {
			notice = "some nodes run a build that is too old for this hub's pipelines; upgrade or stop these nodes: " + strings.Join(nodes, ", ")
		} else if nodes := v.without(hasSinks); len(nodes) > 0 {
			notice = "some nodes run a build that is too old for sinks and may repeat actions; upgrade or stop these nodes: " + strings.Join(nodes, ", ")
		} else if nodes := v.without(hasGraphs); len(nodes) > 0 {
			notice = "some nodes run a build that is too old for this hub's pipelines; upgrade or stop these nodes: " + strings.Join(nodes, ", ")
		} else if nodes := v.without(provisions); len(nodes) > 0 {
			notice = "some nodes run a build that is too old for provisioning and cannot read registered devices; upgrade or stop these nodes: " + strings.Join(nodes, ", ")
			concernsPipelines = false
		}
	} else if nodes := u.awaited(v, n.now()); len(nodes) > 0 && hasPipelines {
		notice = "provisioning cannot be used until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
		concernsPipelines = false
	} else if len(nodes) > 0 && rules >= partition.NewestRules && n.settings.NumbersEvents() && n.settings.SinksReady() {
		notice = "pipelines cannot use joins, functions, reference data, twins or backfills until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
	} else if len(nodes) > 0 && rules >= partition.NewestRules && n.settings.NumbersEvents() {
		notice = "action sinks cannot be used until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
	} else if len(nodes) > 0 && rules >= partition.NewestRules {
		notice = "the sequence numbers of events have gaps until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
	} else if len(nodes) > 0 {
		notice = "pipelines use the previous build's processing rules until all nodes are upgraded; waiting for: " + strings.Join(nodes, ", ")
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
