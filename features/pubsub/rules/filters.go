package rules

import "strings"

// filters are the filters of all rules of one subject, by Action.
type filters [2]node

func (f *filters) add(r *Stored) {
	for _, a := range []Action{Publish, Subscribe} {
		for _, filter := range r.Filters(a) {
			f[a].add(filter, r)
		}
	}
}

// node is a level in a tree of filters. It differs from mqtttopic.Tree in the level {id}, with which all
// devices share one tree.
type node struct {
	literal map[string]*node
	one, id *node   // the levels + and {id}
	here    *Stored // a rule whose filter ends with this level
	below   *Stored // a rule whose filter has # after this level
}

func (n *node) add(filter string, r *Stored) {
	for level := range strings.SplitSeq(filter, "/") {
		switch level {
		case "#":
			n.below = r
			return
		case "+":
			n.one = orNew(n.one)
			n = n.one
		case placeholder:
			n.id = orNew(n.id)
			n = n.id
		default:
			if n.literal == nil {
				n.literal = map[string]*node{}
			}
			n.literal[level] = orNew(n.literal[level])
			n = n.literal[level]
		}
	}
	n.here = r
}

func orNew(n *node) *node {
	if n == nil {
		return &node{}
	}
	return n
}

// ownLevel is the value of {id} for one client.
type ownLevel struct {
	id    string // "" if {id} matches nothing
	first bool   // {id} also applies as the first level
}

func (o ownLevel) is(level string, first bool) bool {
	return o.id != "" && level == o.id && (o.first || !first)
}

// match returns a rule that matches the remaining levels of a topic, or nil. first is true at the root.
func (n *node) match(topic string, own ownLevel, first bool) *Stored {
	wildcards := !first || !strings.HasPrefix(topic, "$") // [MQTT-4.7.2-1]
	if wildcards && n.below != nil {
		return n.below
	}
	level, rest, more := strings.Cut(topic, "/")
	next := [3]*node{n.literal[level]}
	if wildcards {
		next[1] = n.one
	}
	if n.id != nil && own.is(level, first) {
		next[2] = n.id
	}
	for _, child := range next {
		switch {
		case child == nil:
		case more:
			if r := child.match(rest, own, false); r != nil {
				return r
			}
		case child.here != nil:
			return child.here
		case child.below != nil:
			return child.below
		}
	}
	return nil
}

// overlaps reports whether some topic matches both the tree and the remaining levels of a filter.
func (n *node) overlaps(filter string, own ownLevel, first bool) bool {
	level, rest, more := strings.Cut(filter, "/")
	wildcards := !first || !strings.HasPrefix(level, "$")
	if wildcards && n.below != nil || level == "#" && n.here != nil {
		return true
	}
	if level == "#" {
		rest, more = level, true
	}
	follow := func(child *node) bool {
		return child != nil && (more && child.overlaps(rest, own, false) || !more && (child.here != nil || child.below != nil))
	}
	if level != "+" && level != "#" {
		return follow(n.literal[level]) || wildcards && follow(n.one) || own.is(level, first) && follow(n.id)
	}
	for name, child := range n.literal {
		if (!first || !strings.HasPrefix(name, "$")) && follow(child) {
			return true
		}
	}
	return follow(n.one) || own.is(own.id, first) && follow(n.id)
}
