package rowfile

import (
	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

// A file with columns for fields has the version of those columns under fieldsKey. The columns do not change
// the version under formatKey: they follow all other columns and only repeat what the body has, so a release
// that does not know them reads the file correctly, and loses nothing when its merge drops them.
const fieldsKey, fieldsVersion = "gemello.fields", "1"

// The names of the two groups of columns.
const fieldsGroup, marksGroup = "fields", "marks"

// The columns of shred.Marks, which follow the fields in the order of their names.
const (
	integersMark = iota
	lagMark
	omittedMark
	othersMark
	markCount
)

var markNames = [markCount]string{"integers", "lag", "omitted", "others"}

// fieldsNode returns the group of the fields. Only its leaves are optional, so a value has one level.
func fieldsNode(columns []history.Field) parquet.Node {
	root := parquet.Group{}
	for _, c := range columns {
		group, last := root, len(c.Path)-1
		for _, name := range c.Path[:last] {
			if group[name] == nil {
				group[name] = parquet.Group{}
			}
			group = group[name].(parquet.Group)
		}
		group[c.Path[last]] = parquet.Optional(leafNode(c.Type, c.Type != history.Boolean))
	}
	return root
}

// spanName is a further mark in the files of topics. It sorts after the others, so earlier releases find those.
const spanName = "span"

func marksNode(topic bool) parquet.Node {
	group := parquet.Group{}
	for i, name := range markNames {
		group[name] = leafNode(history.Integer, i != lagMark)
	}
	if topic {
		group[spanName] = leafNode(history.Integer, false)
	}
	return group
}

func leafNode(t history.FieldType, dictionary bool) parquet.Node {
	node := parquet.String()
	switch t {
	case history.Number:
		node = parquet.Leaf(parquet.DoubleType)
	case history.Integer:
		node = parquet.Int(64)
	case history.Boolean:
		node = parquet.Leaf(parquet.BooleanType)
	}
	if dictionary {
		return parquet.Encoded(node, &parquet.RLEDictionary)
	}
	return node
}

// storedFields describes the columns for fields that a file has.
type storedFields struct {
	list   []history.Field
	first  int // the index of the first field among all columns
	layout *shred.Layout

	// span and current are the indexes of those columns, or 0 if the file lacks them.
	span, current int
}

// readFields returns nil if the file has no columns for fields, or has them in a later version.
func readFields(f *parquet.File) *storedFields {
	group := f.Root().Column(fieldsGroup)
	if version, _ := f.Lookup(fieldsKey); version != fieldsVersion || group == nil {
		return nil
	}
	s := &storedFields{}
	addStoredFields(s, group)
	s.layout = shred.NewLayout(s.list)
	if current := f.Root().Column(currentName); current != nil {
		s.span, s.current = s.first+len(s.list)+markCount, current.Index()
	}
	return s
}

func addStoredFields(s *storedFields, c *parquet.Column) {
	if !c.Leaf() {
		for _, child := range c.Columns() {
			addStoredFields(s, child)
		}
		return
	}
	if len(s.list) == 0 {
		s.first = c.Index()
	}
	f := history.Field{Path: c.Path()[1:], Type: history.Text}
	switch c.Type().Kind() {
	case parquet.Double:
		f.Type = history.Number
	case parquet.Int64:
		f.Type = history.Integer
	case parquet.Boolean:
		f.Type = history.Boolean
	}
	s.list = append(s.list, f)
}

// Fields returns the fields that have columns in the file. The caller must not change them.
func (f *File) Fields() []history.Field {
	if f.fields == nil {
		return nil
	}
	return f.fields.list
}
