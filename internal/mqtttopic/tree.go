package mqtttopic

import (
	"iter"
	"strings"
)

// Tree holds a set of values for each filter, and finds the values whose filters match a topic. The
// zero Tree is empty. Several goroutines may call Match at once if none changes the Tree.
type Tree[T comparable] struct {
	root node[T]
}

type node[T comparable] struct {
	// Most nodes have at most one literal level below them, and a map takes three times a node's memory.
	level     string
	first     *node[T]
	children  map[string]*node[T] // the other literal levels
	one, rest *node[T]            // the levels + and #
	values    []T
	index     map[T]int // positions in values; nil while there are few values
}

// maxUnindexed is the number of values that a node searches one by one.
const maxUnindexed = 16

// Add adds a value to a valid filter, unless the filter has that value.
func (t *Tree[T]) Add(filter string, value T) {
	n := &t.root
	for level := range strings.SplitSeq(filter, "/") {
		child := n.child(level)
		if child == nil {
			child = &node[T]{}
			n.setChild(level, child)
		}
		n = child
	}
	if n.find(value) >= 0 {
		return
	}
	n.values = append(n.values, value)
	if n.index != nil {
		n.index[value] = len(n.values) - 1
	} else if len(n.values) > maxUnindexed {
		n.index = make(map[T]int, len(n.values))
		for i, v := range n.values {
			n.index[v] = i
		}
	}
}

// Remove removes a value from a filter, if the filter has that value.
func (t *Tree[T]) Remove(filter string, value T) { t.root.remove(filter, value) }

// Match yields the values of all filters that match a topic. A value comes once for each of its filters.
func (t *Tree[T]) Match(topic string) iter.Seq[T] {
	return func(yield func(T) bool) { t.root.match(topic, !strings.HasPrefix(topic, "$"), yield) }
}

func (n *node[T]) match(topic string, wildcards bool, yield func(T) bool) bool {
	if wildcards && !n.rest.yieldAll(yield) {
		return false
	}
	level, rest, more := strings.Cut(topic, "/")
	next := [2]*node[T]{n.literal(level)}
	if wildcards {
		next[1] = n.one
	}
	for _, child := range next {
		switch {
		case child == nil:
		case more:
			if !child.match(rest, true, yield) {
				return false
			}
		case !child.yieldAll(yield) || !child.rest.yieldAll(yield):
			return false
		}
	}
	return true
}

func (n *node[T]) yieldAll(yield func(T) bool) bool {
	if n == nil {
		return true
	}
	for _, v := range n.values {
		if !yield(v) {
			return false
		}
	}
	return true
}

func (n *node[T]) remove(filter string, value T) {
	level, rest, more := strings.Cut(filter, "/")
	child := n.child(level)
	switch {
	case child == nil:
		return
	case more:
		child.remove(rest, value)
	default:
		child.drop(value)
	}
	if len(child.values) == 0 && child.first == nil && len(child.children) == 0 && child.one == nil && child.rest == nil {
		n.setChild(level, nil)
	}
}

func (n *node[T]) drop(value T) {
	i, last := n.find(value), len(n.values)-1
	if i < 0 {
		return
	}
	n.values[i] = n.values[last]
	if n.index != nil {
		n.index[n.values[i]] = i
		delete(n.index, value)
	}
	clear(n.values[last:])
	n.values = n.values[:last]
}

func (n *node[T]) find(value T) int {
	if n.index != nil {
		if i, ok := n.index[value]; ok {
			return i
		}
		return -1
	}
	for i, v := range n.values {
		if v == value {
			return i
		}
	}
	return -1
}

func (n *node[T]) child(level string) *node[T] {
	switch level {
	case "+":
		return n.one
	case "#":
		return n.rest
	}
	return n.literal(level)
}

func (n *node[T]) literal(level string) *node[T] {
	if n.first != nil && n.level == level {
		return n.first
	}
	return n.children[level]
}

// setChild removes the level if child is nil.
func (n *node[T]) setChild(level string, child *node[T]) {
	switch {
	case level == "+":
		n.one = child
	case level == "#":
		n.rest = child
	case child == nil && n.first != nil && n.level == level:
		n.level, n.first = "", nil
	case child == nil:
		if delete(n.children, level); len(n.children) == 0 {
			n.children = nil
		}
	case n.first == nil:
		n.level, n.first = level, child
	case n.children == nil:
		n.children = map[string]*node[T]{level: child}
	default:
		n.children[level] = child
	}
}
