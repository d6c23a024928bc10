package fields

import (
	"maps"
	"math/big"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Limits of a Sample, because devices choose the names in their payloads.
const (
	// MaxFields is how many fields a sample keeps.
	MaxFields = 1000
	// maxMembers limits the members of a nested record, so that an object that is used as a map
	// leaves room for the other fields.
	maxMembers = 200
	maxDepth   = 8
	maxName    = 128 // bytes
	// maxEvents limits the events that are read from one payload.
	maxEvents = 100
	// maxCompared is how many records a sample keeps apart, for [Sample.Apart].
	maxCompared = 4096
)

// Field is a field that some records of a sample have.
type Field struct {
	Path    []string
	Types   []windows.Kind // in ascending order
	Records int            // how many records have the field
}

// A Sample collects the fields of records. It reads payloads as a pipeline does, and each event of
// a payload with several events counts as a record. A Sample is not safe for concurrent use.
type Sample struct {
	scanner    *sql.Scanner
	format     payload.Format
	decoder    payload.Decoder
	root       node
	fields     int
	truncated  bool
	unreadable remark.Tally
	kept       []keptEvent // see [Sample.TwoSeries]
	keptBytes  int
}

// node is a field, with the members that were seen in it.
type node struct {
	members map[string]*node
	kinds   uint16 // a bit for each windows.Kind
	records int
	in      big.Int // a bit for each of the first records in which the field is not NULL
	// partial is set when members were left out because of a limit. Nothing is then known about
	// a name that is not in members.
	partial bool
}

// wholePayload is a query whose only column is the payload.
var wholePayload = sync.OnceValue(func() *sql.Query {
	queries, err := sql.Compile("SELECT payload FROM devices", sql.Options{})
	if err != nil {
		panic(err) // the text is constant
	}
	return queries[0]
})

// NewSample returns a sample without records, for payloads with valid settings.
func NewSample(p pipeline.Payload) *Sample {
	return &Sample{scanner: sql.NewScanner(wholePayload()), format: payload.NewFormat(p)}
}

// UseSchemas gives the sample the schemas of the registry that its settings name.
func (s *Sample) UseSchemas(schemas payload.Schemas) { s.format = s.format.WithSchemas(schemas) }

// Add reads a payload. It only counts a payload that a pipeline could not read.
func (s *Sample) Add(value []byte) { s.AddRecord(value, &sql.Envelope{}, nil) }

// AddRecord is Add for formats that need the record's properties, or an engine for their decoder.
func (s *Sample) AddRecord(value []byte, e *sql.Envelope, functions sql.Functions) {
	if value == nil && len(e.Key) > 0 && e.DeviceID == "" {
		return // a tombstone
	}
	events, topic := 0, ""
	if e.Property != nil {
		topic, _ = e.Property("topic")
	}
	s.decoder.Functions = functions
	skipped := s.decoder.Scan(&s.format, value, s.scanner, e, func() bool {
		if events++; events > maxEvents {
			s.root.partial, s.truncated = true, true
			return false
		}
		whole := &wholePayload().AppendValues(nil, s.scanner.Env(0))[0]
		s.keep(e, topic, events, whole)
		s.add(&s.root, whole, 0)
		return true
	})
	if s.unreadable.Input++; events == 0 && skipped != "" {
		s.unreadable.Add(&remark.Event{Kind: remark.Unreadable, Text: skipped, Payload: value, Sender: string(e.Key)})
	}
}

// Unreadable describes the payloads without a readable event, if they are at least a tenth of the sample.
func (s *Sample) Unreadable() remark.Tally {
	if t := s.unreadable; len(t.Counts) > 0 && t.Counts[0].N*10 >= t.Input {
		return t
	}
	return remark.Tally{}
}

// Decompressed returns how many bytes Add has decompressed so far.
func (s *Sample) Decompressed() int { return s.decoder.Decompressed() }

func (s *Sample) add(n *node, v *windows.Value, depth int) {
	n.kinds |= 1 << v.Kind()
	n.records++
	if record := s.root.records - 1; record < maxCompared && !v.IsNull() {
		n.in.SetBit(&n.in, record, 1)
	}
	if v.Kind() != windows.Record {
		return
	}
	members := v.Record().Fields
	for i := range members {
		m := n.members[members[i].Name]
		if m == nil {
			m = s.newMember(n, members[i].Name, depth)
		}
		if m != nil {
			s.add(m, &members[i].Value, depth+1)
		}
	}
}

// newMember adds a member to a field, or returns nil if the sample can't keep the member.
func (s *Sample) newMember(n *node, name string, depth int) *node {
	if name == "" {
		return nil // no query can name it
	}
	if s.fields == MaxFields || depth == maxDepth || depth > 0 && len(n.members) == maxMembers || len(name) > maxName {
		n.partial, s.truncated = true, true
		return nil
	}
	if n.members == nil {
		n.members = map[string]*node{}
	}
	m := &node{}
	n.members[strings.Clone(name)] = m
	s.fields++
	return m
}

// Records returns how many records the sample has read.
func (s *Sample) Records() int { return s.root.records }

// Truncated reports whether the records may have fields that Fields leaves out.
func (s *Sample) Truncated() bool { return s.truncated }

// Fields returns the fields in the order of their paths. A nested record comes before its members.
func (s *Sample) Fields() []Field { return s.root.appendMembers(nil, nil) }

func (n *node) appendMembers(list []Field, path []string) []Field {
	for _, name := range slices.Sorted(maps.Keys(n.members)) {
		m := n.members[name]
		f := Field{Path: append(slices.Clone(path), name), Records: m.records}
		for k := windows.Kind(0); m.kinds>>k != 0; k++ {
			if m.kinds&(1<<k) != 0 {
				f.Types = append(f.Types, k)
			}
		}
		list = m.appendMembers(append(list, f), f.Path)
	}
	return list
}

// Apart reports whether each of several fields is in some record, but no record has all of them.
func (s *Sample) Apart(paths [][]string) bool {
	all := new(big.Int).Set(&s.root.in)
	for _, path := range paths {
		in := s.root.recordsWith(path, new(big.Int))
		if in.Sign() == 0 {
			return false
		}
		all.And(all, in)
	}
	return len(paths) > 1 && all.Sign() == 0
}

// recordsWith adds the records that have a member of the field, in any case, to a set, and returns the set.
func (n *node) recordsWith(path []string, set *big.Int) *big.Int {
	if len(path) == 0 {
		return set.Or(set, &n.in)
	}
	for name, m := range n.members {
		if strings.EqualFold(name, path[0]) {
			m.recordsWith(path[1:], set)
		}
	}
	return set
}

// find follows a path, ignoring case as queries do. It returns how many names of the path some
// record has, or may have, and the members that stand in place of the first missing name.
func (s *Sample) find(path []string) (found int, others []string) {
	level := []*node{&s.root}
	for i, name := range path {
		var next []*node
		for _, n := range level {
			for other, m := range n.members {
				if strings.EqualFold(other, name) {
					next = append(next, m)
				}
			}
		}
		if len(next) > 0 {
			level = next
			continue
		}
		for _, n := range level {
			if n.partial {
				return len(path), nil
			}
			others = slices.AppendSeq(others, maps.Keys(n.members))
		}
		slices.Sort(others)
		return i, others
	}
	return len(path), nil
}
