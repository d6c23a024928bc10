package rowfile

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// The metadata of each file has its version under formatKey. Only a file with the column of readings
// has the later version. Earlier releases can thus read all files of a hub without device types, and
// refuse the files whose readings they would lose in a merge.
const formatKey, plainVersion, readingsVersion = "gemello.history", "1", "2"

// The indexes of the columns. The column at index i is the bit 1<<i of [history.Columns].
const (
	keyColumn = iota
	moduleColumn
	timeColumn
	partitionColumn
	offsetColumn
	propertiesColumn
	bodyColumn
	readingsColumn // only in files that need it
	columnCount
)

var columnNames = [columnCount]string{"device", "module", "time", "partition", "offset", "properties", "body", "readings"}

// The last columns of a file are for other programs, so that those need to know neither marks nor labels. Only the
// files of topics have the last three. Like the fields, these columns do not change the format's version.
const measuredName, startName, endName, currentName = "measured", "period_start", "period_end", "current"

// The codecs keep pools of compressors, which are expensive to create. Most small files are merged
// within an hour, so they get the faster level.
var (
	fastCodec    = &zstd.Codec{Level: zstd.SpeedFastest}
	compactCodec = &zstd.Codec{Level: zstd.SpeedDefault}
)

// Summary describes a file. It is stored as JSON in the manifest.
type Summary struct {
	Rows  int64 `json:"rows"`
	Bytes int64 `json:"bytes"`
	// MinTime and MaxTime are the arrival times of the oldest and the newest row, in Unix milliseconds.
	MinTime int64 `json:"minTime"`
	MaxTime int64 `json:"maxTime"`
	// Measured includes all times of measurement in the file. It is zero if they are unknown, because an
	// earlier release has written the file or the manifest.
	Measured history.Period `json:"measured,omitzero"`
	// Labels describes the versions in the file of a topic. It is zero if they are unknown, like Measured.
	Labels newest.Summary `json:"labels,omitzero"`
	// Periods is zero unless all rows have a label.
	Periods history.Periods `json:"periods,omitzero"`

	// FirstOffsets is set for the file of a topic.
	FirstOffsets Offsets `json:"firstOffsets,omitempty"`

	// The file's last FooterBytes hold its page index and its footer. FooterCRC is their CRC-32 (IEEE).
	FooterBytes int64  `json:"footerBytes"`
	FooterCRC   uint32 `json:"footerCrc"`
	// BinaryKeys is true if a key is not UTF-8. Other programs refuse such bytes in a text column,
	// so the file's key column is then binary.
	BinaryKeys bool `json:"binaryKeys,omitempty"`
}

// MayHave reports whether the file can have rows that match the times of a filter.
func (s *Summary) MayHave(f history.Filter) bool {
	if s.MaxTime < f.From || s.MinTime >= f.To {
		return false
	}

	stored, wanted := s.Measured.Span(), f.Measured
	if stored.IsZero() || wanted.IsZero() { // unknown, or not asked for
		return true
	}
	return stored.After < wanted.Until && wanted.After < stored.Until
}

// schema returns the root of a file's schema. It names an encoding only for the columns that may have a
// dictionary.
func schema(o WriterOptions) parquet.Node {
	binary, key := parquet.Leaf(parquet.ByteArrayType), parquet.String()
	if o.BinaryKeys {
		key = binary
	}
	root := orderedGroup{Group: parquet.Group{}}
	add := func(name string, node parquet.Node) {
		root.Group[name] = node
		root.fields = append(root.fields, parquet.Group{name: node}.Fields()...)
	}
	for i, node := range [columnCount]parquet.Node{
		keyColumn:        parquet.Encoded(key, &parquet.RLEDictionary),
		moduleColumn:     parquet.Optional(parquet.String()),
		timeColumn:       parquet.Timestamp(parquet.Millisecond),
		partitionColumn:  parquet.Int(32),
		offsetColumn:     parquet.Int(64),
		propertiesColumn: parquet.Optional(parquet.String()),
		bodyColumn:       binary,
		readingsColumn:   parquet.Optional(parquet.String()),
	} {
		if i == readingsColumn && !o.Readings {
			break
		}
		add(columnNames[i], node)
	}
	if len(o.Fields.Columns) > 0 {
		add(fieldsGroup, fieldsNode(o.Fields.Columns))
		add(marksGroup, marksNode(o.Fields.Topic))
	}

	add(measuredName, parquet.Timestamp(parquet.Millisecond))
	if o.Fields.Topic {
		add(startName, parquet.Optional(parquet.Timestamp(parquet.Millisecond)))
		add(endName, parquet.Optional(parquet.Timestamp(parquet.Millisecond)))
		add(currentName, parquet.Leaf(parquet.BooleanType))
	}
	return root
}

// orderedGroup keeps the order of its fields, which parquet.Group sorts by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return slices.Clone(g.fields) }

// compareRows is the order of the rows in a file.
func compareRows(a, b *history.Row) int {
	if c := bytes.Compare(a.Key, b.Key); c != 0 {
		return c
	}
	if a.Time != b.Time {
		return cmp.Compare(a.Time, b.Time)
	}
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
}
