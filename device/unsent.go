package device

import "slices"

// Unsent marks the reported properties that a gateway has acknowledged to a device and the hub has
// not confirmed yet. It is nil if there are none.
//
// Merge patches cannot simply be merged with each other: {"a":null} followed by {"a":{"x":1}} must
// remove the other members of a on the hub, which no patch says without knowing them. So Unsent
// holds only the paths that were written, and the values come from the gateway's twin. After a
// version byte it is JSON: true marks a value that was replaced or removed as a whole, and an object
// marks an object of which some members were written. [Unsent.Patch] makes one patch of it.
//
// A device can remove any number of members that never existed. When the marks grow beyond
// maxUnsent, the whole section is marked instead, so the size is bounded and no patch is refused.
type Unsent []byte

const (
	unsentFormat = 1
	maxUnsent    = 64 << 10
	wholeText    = "true"
)

// marks returns the tree of marks. Marks that cannot be read stand for the whole section, which
// loses nothing that the device has reported.
func (u Unsent) marks() *node {
	if u == nil {
		return &node{object: true}
	}
	if len(u) > 0 && u[0] == unsentFormat {
		if n, err := parsePatch(u[1:]); err == nil {
			return n
		}
	}
	return &node{raw: wholeText}
}

// Add returns the marks after a further patch of the reported properties.
func (u Unsent) Add(patch []byte) (Unsent, error) {
	p, err := parsePatch(patch)
	if err != nil {
		return u, err
	}
	if marks := addMarks(u.marks(), p); marks.object {
		if next := marks.appendMembers([]byte{unsentFormat}, ""); len(next) <= maxUnsent {
			return next, nil
		}
	}
	return append([]byte{unsentFormat}, wholeText...), nil
}

// addMarks marks what patch writes. It changes the members of marks in place.
func addMarks(marks, patch *node) node {
	if !marks.object || !patch.object {
		return node{key: patch.key, raw: wholeText}
	}
	out := node{key: patch.key, object: true, children: marks.children}
	for i := range patch.children {
		p := &patch.children[i]
		at, found := out.find(p.key)
		if !found {
			out.children = slices.Insert(out.children, at, node{object: true})
		}
		out.children[at] = addMarks(&out.children[at], p)
	}
	return out
}

// Patch returns the patch that gives the marked properties their local values on the hub. hub is
// the JSON object of the hub's reported properties, or nil if the caller has not read them. Without
// them, complete is false if an object was replaced; the caller must then read them and ask again.
func (u Unsent) Patch(local *Section, hub []byte) (patch []byte, complete bool, err error) {
	theirs := &node{object: true}
	if hub != nil {
		if theirs, err = parsePatch(hub); err != nil {
			return nil, false, err
		}
	}
	p, replaces := unsentPatch(u.marks(), &local.root, theirs)
	return p.appendMembers(nil, ""), hub != nil || !replaces, nil
}

// unsentPatch returns the patch for one value, and reports whether the patch replaces an object.
// local is nil if the value was removed, and hub is nil if the hub has no such value.
func unsentPatch(marks, local, hub *node) (patch node, replaces bool) {
	switch {
	case local == nil:
		return node{key: marks.key, raw: nullText}, false
	case !local.object:
		return *local, false
	case hub == nil || !hub.object:
		hub = &node{object: true}
	}
	if !marks.object {
		return difference(hub, local), true
	}
	patch = node{key: marks.key, object: true}
	for i := range marks.children {
		m := &marks.children[i]
		p, r := unsentPatch(m, local.member(m.key), hub.member(m.key))
		patch.children, replaces = append(patch.children, p), replaces || r
	}
	return patch, replaces
}

// member returns a member of an object, or nil.
func (n *node) member(key string) *node {
	if i, ok := n.find(key); ok {
		return &n.children[i]
	}
	return nil
}
