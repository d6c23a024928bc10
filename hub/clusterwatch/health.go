package clusterwatch

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/outage"
)

// NoLogCause is given wherever something is missing because of the log.
const NoLogCause = "the log is not responding"

// NoLog reports whether the log has stopped responding.
func (r *Report) NoLog() bool { return !r.noLogSince.IsZero() }

// Err returns why a request cannot reach every partition, or nil if no reason is known.
func (r *Report) Err() error {
	switch {
	case r.NoLog():
		return outage.ErrUnreachable
	case len(r.partitions) > 0:
		return errors.New(r.partitionsCause())
	}
	return nil
}

// Absent returns the nodes that are not members.
func (r *Report) Absent() []api.AbsentNode {
	return slices.DeleteFunc(slices.Clone(r.nodes), func(n api.AbsentNode) bool { return n.State != api.NodeGone && n.State != api.NodeCutOff })
}

// Components returns what is wrong with the log, other nodes and their partitions. Only the
// log is critical: a node that is well must get traffic all the more while others are not.
func (r *Report) Components() []api.Component {
	var list []api.Component
	if r.NoLog() {
		list = append(list, api.Component{
			Name: "log", State: api.Unavailable, Critical: true, Since: r.noLogSince, Cause: NoLogCause,
			Impact: "this node cannot acknowledge messages, and nodes that can reach the log take over its partitions",
			Next:   "check that the brokers in log.kafka are running and that this node can reach them",
		})
	}
	for i := range r.nodes {
		list = append(list, r.nodeComponent(&r.nodes[i]))
	}
	if len(r.partitions) == 0 {
		return list
	}
	c := api.Component{
		Name: "partitions", State: api.Unavailable, Cause: r.partitionsCause(),
		Impact: "devices in these partitions cannot connect through this node, and their twin requests and direct methods fail",
		Next:   "run gemello cluster to see which nodes are running and can reach each other",
	}
	for _, p := range r.partitions {
		if c.Since.IsZero() || p.since.Before(c.Since) {
			c.Since = p.since
		}
	}
	return append(list, c)
}

func (r *Report) nodeComponent(n *api.AbsentNode) api.Component {
	c := api.Component{Name: "node " + n.Node, State: api.Unavailable, Since: n.Since, Impact: "the other nodes take over this node's work"}
	const openPorts = "open both ports of cluster.listen between the nodes, in both directions"
	switch {
	case n.State == api.NodeGone && r.NoLog():
		c.State, c.Cause, c.Impact = api.Unknown, "the node is down or unreachable; this node cannot determine which while the log is unavailable", ""
	case n.State == api.NodeGone:
		c.Cause, c.Next = "the node went down without being drained", ForgetAdvice(n.Node)
	case n.State == api.NodeCutOff:
		c.Cause, c.Impact, c.Next = "the node is running, but this node cannot reach it", "the nodes on one side of the network split stop serving devices", openPorts
	case n.State == nodeAside:
		c.Cause, c.Next = "the node has stopped serving devices because of a network split", openPorts
	case r.NoLog():
		c.Cause, c.Impact = "that node cannot reach the log either", "the node cannot acknowledge messages"
	default:
		c.Cause, c.Next = "the node cannot reach the log", "check that the node can reach the brokers in log.kafka"
	}
	return c
}

// partitionsCause names the unavailable partitions, grouped by what is wrong with them.
func (r *Report) partitionsCause() string {
	groups := map[actors.PartitionOutlook][]int32{}
	var order []actors.PartitionOutlook
	for _, number := range slices.Sorted(maps.Keys(r.partitions)) {
		p := r.partitions[number].PartitionOutlook
		if groups[p] == nil {
			order = append(order, p)
		}
		groups[p] = append(groups[p], number)
	}
	texts := make([]string, len(order))
	for i, p := range order {
		texts[i] = troubleText(p, groups[p])
	}
	return strings.Join(texts, "; ")
}

// troubleText says what is wrong with partitions that have the same owner and trouble.
func troubleText(p actors.PartitionOutlook, numbers []int32) string {
	which := "partition " + numbersText(numbers)
	if len(numbers) > 1 {
		which = "partitions " + numbersText(numbers)
	}
	node := settings.NodeOf(p.Owner)
	switch p.Trouble {
	case actors.PartitionNoOwner:
		return "no owner for " + which
	case actors.PartitionAbandoned:
		return fmt.Sprintf("no owner for %s since node %s died", which, node)
	case actors.PartitionUnreachable:
		return fmt.Sprintf("node %s, the owner of %s, is unreachable", node, which)
	case actors.PartitionNoLog:
		return fmt.Sprintf("node %s, the owner of %s, cannot reach the log", node, which)
	}
	return fmt.Sprintf("node %s, the owner of %s, has stopped committing to the log", node, which)
}

// maxNumbers bounds the partitions that a text names.
const maxNumbers = 32

func numbersText(numbers []int32) string {
	var texts []string
	for _, n := range numbers[:min(len(numbers), maxNumbers)] {
		texts = append(texts, strconv.Itoa(int(n)))
	}
	text := strings.Join(texts, ", ")
	if more := len(numbers) - maxNumbers; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
