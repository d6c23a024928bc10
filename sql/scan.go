package sql

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// field is one input of a query: a member of the payload, a built-in column,
// or both: then the built-in counts where the payload has no such member.
type field struct {
	path    []string // of names; empty and no builtin: the whole payload
	builtin builtin
	// byWindow says that Envelope.WindowEnd goes before the built-in.
	byWindow bool
}

func (f *field) text() string {
	if f.builtin != noBuiltin {
		return builtinNames[f.builtin]
	}
	if len(f.path) == 0 {
		return "*"
	}
	return syntax.PathText(f.path)
}

// id tells fields apart across queries.
func (f *field) id() string {
	if f.byWindow {
		return "window"
	}
	return strconv.Itoa(int(f.builtin)) + "\x00" + syntax.PathText(f.path)
}

// A Scanner reads the payloads of one source for the queries on it: one pass
// that checks the whole text and keeps only the members that some query
// needs. It is not safe for concurrent use. What it gave out is valid until
// the next Scan.
type Scanner struct {
	json     jsontext.Reader
	root     *node
	nodes    []*node
	unneeded node            // has the shape of all objects that no query needs
	values   []windows.Value // by slot
	builtins []builtinSlot
	twins    []twinSlot
	envs     []*Env
	events   [][]byte // that Events found
	device   int32    // slot of the payload's deviceId, -1 where no query hides it
	padded   padded   // the payload, if it is shorter than maxPadded
}

type builtinSlot struct {
	slot     int32
	builtin  builtin
	fallback bool // the payload's own member goes first
	byWindow bool
}

// node is a member that is needed, or that members which are needed lie in.
type node struct {
	name     string
	path     []string // from the root; set if the node has a slot
	slot     int32    // of its value, -1 if only members of it are needed
	children []*node
	groups   []group
	// match says how the member was found in the record so far.
	match match
	shape *shape // nil for a leaf
}

type match uint8

const (
	unseen match = iota
	folded       // by a name in another case
	exact
)

// group is the children of a node whose names differ in case only; nearly
// always it is one.
type group struct {
	name  string // in the spelling of the first
	ascii bool
	nodes []*node
}

// NewScanner makes the scanner of queries that read the same source.
func NewScanner(queries ...*Query) *Scanner {
	s := &Scanner{root: &node{slot: -1}, unneeded: node{slot: -1}, device: -1}
	slots := map[string]int32{}
	s.nodes = append(s.nodes, s.root)
	slotOf := func(f *field) int32 {
		slot, known := slots[f.id()]
		if !known {
			slot = int32(len(slots))
			slots[f.id()] = slot
			s.add(f, slot)
		}
		return slot
	}
	for _, q := range queries {
		env := q.NewEnv()
		env.index = make([]int32, len(q.fields))
		for i := range q.fields {
			env.index[i] = slotOf(&q.fields[i])
		}
		s.envs = append(s.envs, env)
		if q.HidesDevice() {
			s.device = slotOf(&payloadDevice)
		}
	}
	s.values = make([]windows.Value, len(slots))
	for _, env := range s.envs {
		env.values = s.values
	}
	for _, n := range s.nodes {
		if n.group(); n == s.root || len(n.children) > 0 {
			n.shape = new(shape)
		}
	}
	return s
}

func (s *Scanner) add(f *field, slot int32) {
	if isTwin(f.path) {
		s.twins = append(s.twins, twinSlot{slot, twinPathOf(f.path)})
		return
	}
	if f.builtin != noBuiltin {
		s.builtins = append(s.builtins, builtinSlot{slot, f.builtin, len(f.path) > 0, f.byWindow})
		if len(f.path) == 0 {
			return
		}
	}
	n := s.root
	for _, name := range f.path {
		var next *node
		for _, c := range n.children {
			if c.name == name {
				next = c
			}
		}
		if next == nil {
			next = &node{name: name, slot: -1}
			n.children = append(n.children, next)
			s.nodes = append(s.nodes, next)
		}
		n = next
	}
	n.slot, n.path = slot, f.path
}

func (n *node) group() {
next:
	for _, c := range n.children {
		for i := range n.groups {
			if strings.EqualFold(n.groups[i].name, c.name) {
				n.groups[i].nodes = append(n.groups[i].nodes, c)
				continue next
			}
		}
		n.groups = append(n.groups, group{c.name, isASCII(c.name), []*node{c}})
	}
}

func isASCII(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// find returns the group of a name, or -1.
func (n *node) find(name string) int32 {
	ascii := isASCII(name)
	for i := range n.groups {
		g := &n.groups[i]
		if ascii && g.ascii && len(name) != len(g.name) {
			continue
		}
		if name == g.name || strings.EqualFold(name, g.name) {
			return int32(i)
		}
	}
	return -1
}

// Env returns the environment of the i-th query given to NewScanner, in which
// its expressions see the record scanned last.
func (s *Scanner) Env(i int) *Env { return s.envs[i] }

// Scan reads one record. An error is a *jsontext.DataError: the payload is no JSON
// object, or too long; the environments are then empty. The values alias the
// payload.
func (s *Scanner) Scan(payload []byte, e *Envelope) error {
	for _, env := range s.envs {
		env.Reset(e)
	}
	return s.Read(payload, e)
}

// Read is Scan without a look at the environments, of which there may be thousands: the caller
// resets those that it uses.
func (s *Scanner) Read(payload []byte, e *Envelope) error {
	for i := 0; i < len(s.values); i++ { // for a few values, this is faster than a call of clear
		s.values[i] = windows.Value{}
	}
	for _, n := range s.nodes {
		n.match = unseen
	}
	s.json.Data = payload
	s.json.Arena = s.json.Arena[:0]
	if len(payload) > jsontext.MaxPayload {
		return &jsontext.DataError{Reason: "the payload has " + strconv.Itoa(len(payload)) + " bytes, and the limit is " + strconv.Itoa(jsontext.MaxPayload)}
	}
	if s.payload() < 0 {
		clear(s.values)
		fault := s.json.Fault
		return &fault
	}
	s.complete(e)
	return nil
}

// complete adds the values that do not come from the payload. Until then, s.values has exactly the members
// of the payload, whether they were parsed or came from columns.
func (s *Scanner) complete(e *Envelope) {
	for _, b := range s.builtins {
		switch {
		case b.fallback && !s.values[b.slot].IsNull():
		case b.byWindow && e.WindowEnd != 0:
			s.values[b.slot] = windows.DatetimeOf(e.WindowEnd)
		default:
			s.values[b.slot] = e.column(b.builtin)
		}
	}
	for i := range e.Twin {
		s.values[s.twins[i].slot] = e.Twin[i]
	}
}

func (s *Scanner) payload() int {
	i := s.json.Space(0)
	if i >= len(s.json.Data) {
		return s.json.Fail(i, "the payload is empty; expected a JSON object")
	}
	if s.json.Data[i] != '{' {
		return s.json.Fail(i, "the payload is not a JSON object")
	}
	if s.root.slot >= 0 {
		var v windows.Value
		if i = s.json.Record(i, 1, &v); i >= 0 {
			s.assign(s.root, v)
		}
	} else {
		if len(s.json.Data) < maxPadded {
			s.padded.set(s.json.Data)
		}
		i = s.object(i, s.root, 1)
	}
	if i < 0 {
		return i
	}
	if i = s.json.Space(i); i < len(s.json.Data) {
		return s.json.Fail(i, "unexpected text after the JSON object")
	}
	return i
}

// object reads the object at i for the members of n that are needed.
func (s *Scanner) object(i int, n *node, depth int) int {
	if s.json.TooDeep(i, depth) {
		return -1
	}
	data := s.json.Data
	for prev := &n.shape.start; ; {
		if len(data) < maxPadded {
			i, prev = s.simpleMembers(i, prev)
		}
		if i < len(data) && data[i] == '}' {
			return i + 1
		}
		h := prev.expected(data[i:])
		if h != nil {
			i = s.json.Space(i + len(h.text))
		} else if h, i = s.head(i, n, prev); h == nil {
			return i
		}
		if h.group < 0 {
			i = s.skipMember(i, depth)
		} else {
			i = s.member(i, n, &h.meaning, depth)
		}
		if i < 0 {
			return i
		}
		prev = h
	}
}

// skipMember checks the value at i of a member that is not needed. A shape makes that faster for
// objects, unless they have too many different names.
func (s *Scanner) skipMember(i, depth int) int {
	if i < len(s.json.Data) && s.json.Data[i] == '{' {
		if s.unneeded.shape == nil {
			s.unneeded.shape = new(shape)
		}
		if len(s.unneeded.shape.known) < maxHeads {
			return s.object(i, &s.unneeded, depth+1)
		}
	}
	return s.json.Skip(i, depth)
}

// head reads the text from the opening brace, or from the end of the value of prev, up to the next
// value. It returns nil at the end of the object, and after a fault.
func (s *Scanner) head(i int, n *node, prev *head) (h *head, at int) {
	begin, more := i, true
	if prev != &n.shape.start {
		i, more = s.json.Next(i, '}')
	} else if i = s.json.Space(i + 1); i < len(s.json.Data) && s.json.Data[i] == '}' {
		i, more = i+1, false
	}
	if !more {
		return nil, i
	}
	if i >= len(s.json.Data) || s.json.Data[i] != '"' {
		return nil, s.json.Unexpected(i, "a field name in double quotes")
	}
	end, escaped := s.json.StringEnd(i + 1)
	if end < 0 {
		return nil, end
	}
	name := s.json.Content(i+1, end, escaped)
	if i = s.json.Colon(end + 1); i < 0 {
		return nil, i
	}
	i = s.json.Space(i)
	return n.learn(prev, s.json.Data[begin:i], name), i
}

// member reads the value at i of a member that is needed.
func (s *Scanner) member(i int, n *node, m *meaning, depth int) int {
	c := m.node
	if c == nil {
		var v windows.Value
		if i = s.json.Value(i, depth, &v); i >= 0 {
			for _, c := range n.groups[m.group].nodes {
				s.offer(c, m.name, v)
			}
		}
		return i
	}
	if c.match != unseen && !s.again(c, m.match == exact) {
		return s.json.Skip(i, depth)
	}
	c.match = m.match
	if i < len(s.json.Data) && s.json.Data[i] == '{' {
		if c.slot < 0 {
			return s.object(i, c, depth+1)
		}
		var v windows.Value
		if i = s.json.Record(i, depth+1, &v); i >= 0 {
			s.assign(c, v)
		}
		return i
	}
	if c.slot < 0 {
		return s.json.Skip(i, depth)
	}
	return s.json.Value(i, depth, &s.values[c.slot])
}

// again decides whether a member that was found already is replaced: of
// repeated members the last one wins, and a name in another case never beats
// the exact one (semantics 6.2).
func (s *Scanner) again(n *node, exactly bool) bool {
	if n.match == exact && !exactly {
		return false
	}
	s.forget(n)
	return true
}

func (s *Scanner) forget(n *node) {
	if n.slot >= 0 {
		s.values[n.slot] = windows.Value{}
	}
	for _, c := range n.children {
		c.match = unseen
		s.forget(c)
	}
}

// offer gives a value that was read whole to a node whose name may fit.
func (s *Scanner) offer(n *node, name string, v windows.Value) {
	exactly := n.name == name
	if n.match != unseen && !s.again(n, exactly) {
		return
	}
	if n.match = folded; exactly {
		n.match = exact
	}
	s.assign(n, v)
}

// assign stores a value that was read whole and what is needed of it.
func (s *Scanner) assign(n *node, v windows.Value) {
	if n.slot >= 0 {
		s.values[n.slot] = v
	}
	if v.Kind() != windows.Record {
		return
	}
	o := v.Record()
	for i := range o.Fields {
		if g := n.find(o.Fields[i].Name); g >= 0 {
			for _, c := range n.groups[g].nodes {
				s.offer(c, o.Fields[i].Name, o.Fields[i].Value)
			}
		}
	}
}
