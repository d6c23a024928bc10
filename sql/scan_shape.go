package sql

import "strings"

// shape remembers the members that the objects at one place in the payloads have had, and their
// order. Devices send the same few layouts again and again, and comparing two machine words with
// the expected text is several times faster than reading a name and looking it up.
//
// Each head points to the two heads that have followed it most recently. An optional member, or
// a second kind of message on the topic, therefore costs one more comparison. A list by position
// would be wrong from the first missing member on.
//
// A shape only saves time: a head matches only if its text is in the payload byte for byte.
type shape struct {
	start    head // comes before the first member
	other    head // stands for a member that is too long to remember, or finds no room
	known    map[string]*head
	rejected int // heads that have found no room in known
}

// head is the text before the value of a member: the opening brace or the comma, the name, the
// colon, and the white space around them.
type head struct {
	words, masks [4]uint64 // of the first 32 bytes of text
	simple       bool      // words hold all of text, and the member is a leaf or is not needed
	text         string
	next         [2]*head
	meaning
}

// meaning is what a member's name stands for in the children of a node.
type meaning struct {
	group int32 // of the node's groups, -1 for a member that no query needs
	match match
	leaf  bool   // node has a slot and no children
	node  *node  // of the group, if the group has only one
	name  string // in the record's spelling, of a group of several
}

const (
	maxHeads    = 128 // of a shape
	maxHeadSize = 80
	// forgetAfter is how many heads a full shape rejects before it starts anew, so that it follows
	// payloads that change.
	forgetAfter = 32 * maxHeads
)

// begins reports whether a text whose first two words are w0 and w1 may begin with the head.
func (h *head) begins(w0, w1 uint64) bool {
	return h != nil && (w0&h.masks[0]^h.words[0])|(w1&h.masks[1]^h.words[1]) == 0
}

// goesOn is begins for the third and fourth words.
func (h *head) goesOn(w2, w3 uint64) bool {
	return (w2&h.masks[2]^h.words[2])|(w3&h.masks[3]^h.words[3]) == 0
}

// expected returns the head that text begins with, if that head has followed h before.
func (h *head) expected(text []byte) *head {
	for _, next := range h.next {
		if next != nil && strings.HasPrefix(aliasString(text), next.text) {
			return next
		}
	}
	return nil
}

// follow notes that next has come after h.
func (h *head) follow(next *head) {
	if h.next[0] != next {
		h.next[0], h.next[1] = next, h.next[0]
	}
}

// learn returns the head of a text that has followed prev. name is the member's name in that text.
func (n *node) learn(prev *head, text []byte, name string) *head {
	s := n.shape
	h := s.known[string(text)]
	switch {
	case h != nil:
	case len(text) <= maxHeadSize && len(s.known) < maxHeads:
		h = &head{text: string(text), meaning: n.meaningOf(name)}
		h.simple = len(text) <= 32 && (h.group < 0 || h.leaf)
		for i, c := range text[:min(len(text), 32)] {
			h.words[i/8] |= uint64(c) << (i % 8 * 8)
			h.masks[i/8] |= 0xff << (i % 8 * 8)
		}
		if s.known == nil {
			s.known = make(map[string]*head)
		}
		s.known[h.text] = h
	default:
		if len(text) <= maxHeadSize {
			if s.rejected++; s.rejected == forgetAfter {
				*s = shape{}
			}
		}
		s.other.meaning = n.meaningOf(name)
		return &s.other
	}
	prev.follow(h)
	return h
}

func (n *node) meaningOf(name string) meaning {
	m := meaning{group: n.find(name), match: folded}
	if m.group < 0 {
		return m
	}
	g := &n.groups[m.group]
	if len(g.nodes) > 1 {
		m.name = strings.Clone(name)
		return m
	}
	m.node = g.nodes[0]
	m.leaf = len(m.node.children) == 0
	if name == g.name {
		m.match = exact
	}
	return m
}
