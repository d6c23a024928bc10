package encode

import (
	"fmt"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"

	"github.com/gemello/gemello/sinks/rows"
)

const (
	// Rows are handed to the library column by column, in chunks of at most these sizes.
	chunkRows  = 256
	chunkBytes = 1 << 20
	// A row group is in memory until it is complete. groupRows is the size that DuckDB uses.
	groupRows  = 122_880
	groupBytes = 16 << 20
	pageBytes  = 128 << 10
)

// parquetCodec keeps a pool of compressors, which are expensive to create.
var parquetCodec = &zstd.Codec{Level: zstd.SpeedFastest}

// parquetFile writes Parquet with the features that all readers support: optional columns, plain
// encoding and version 1 data pages, compressed with Zstandard.
type parquetFile struct {
	w       *parquet.GenericWriter[any]
	columns []rows.Column
	table   *table

	chunk   [][]parquet.Value // by column
	strings []byte            // the content of the chunk's byte arrays
	group   struct{ rows, bytes int }
}

func newParquet(w io.Writer, columns []rows.Column) *parquetFile {
	root := orderedGroup{Group: parquet.Group{}}
	options := []parquet.WriterOption{parquet.Compression(parquetCodec), parquet.DataPageVersion(1), parquet.PageBufferSize(pageBytes)}
	for _, c := range columns {
		node := parquet.Optional(parquetNode(c.Type))
		root.Group[c.Name] = node
		root.fields = append(root.fields, parquet.Group{c.Name: node}.Fields()...)
		if c.Type == rows.JSON { // the smallest and largest value are useless, and can be large
			options = append(options, parquet.SkipPageBounds(c.Name), parquet.SkipPageStatistics(c.Name))
		}
	}
	return &parquetFile{
		w:       parquet.NewGenericWriter[any](w, append(options, parquet.NewSchema("row", root))...),
		columns: columns, table: newTable(Parquet, columns), chunk: make([][]parquet.Value, len(columns)),
	}
}

// WithoutUntyped returns the columns of a Parquet file that is read together with other files. It
// leaves out the columns that have only nulls and no known type. Readers fill a missing column with
// nulls, whereas one file with a text column would turn the numbers of all files into text.
func WithoutUntyped(columns []rows.Column) []rows.Column {
	columns = slices.DeleteFunc(slices.Clone(columns), func(c rows.Column) bool { return c.Type == rows.Unknown })
	if len(columns) == 0 {
		return []rows.Column{{Name: rows.OtherColumn, Type: rows.JSON}}
	}
	return columns
}

// orderedGroup keeps the order of its fields, which parquet.Group sorts by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return slices.Clone(g.fields) }

func parquetNode(t rows.Type) parquet.Node {
	switch t {
	case rows.Bigint:
		return parquet.Int(64)
	case rows.Double:
		return parquet.Leaf(parquet.DoubleType)
	case rows.Boolean:
		return parquet.Leaf(parquet.BooleanType)
	case rows.Timestamp:
		return parquet.Timestamp(parquet.Microsecond)
	case rows.JSON:
		return parquet.Encoded(parquet.JSON(), &parquet.Plain)
	default: // also for a column of nulls, because DuckDB and pandas stumble over Parquet's null type
		return parquet.Encoded(parquet.String(), &parquet.Plain)
	}
}

func (p *parquetFile) Write(row []rows.Member) error {
	cells, err := p.table.arrange(row)
	if err != nil {
		return err
	}
	for i, v := range cells {
		if v == nil {
			p.chunk[i] = append(p.chunk[i], parquet.Value{}.Level(0, 0, i))
			continue
		}
		value, ok := p.convert(v, p.columns[i].Type)
		if !ok {
			return fmt.Errorf("a value does not fit the Parquet column %.80q, which has the type %s%.0w", p.columns[i].Name, p.columns[i].Type, ErrColumns)
		}
		p.chunk[i] = append(p.chunk[i], value.Level(0, 1, i))
	}
	if len(p.chunk[0]) < chunkRows && len(p.strings) < chunkBytes {
		return nil
	}
	return p.writeChunk()
}

// convert returns the Parquet value of v, or false if v does not have the type.
func (p *parquetFile) convert(v *rows.Value, t rows.Type) (parquet.Value, bool) {
	from := len(p.strings)
	switch t {
	case rows.Bigint:
		n, ok := v.Int64()
		return parquet.Int64Value(n), ok
	case rows.Double:
		f, ok := v.Float64()
		return parquet.DoubleValue(f), ok
	case rows.Boolean:
		return parquet.BooleanValue(v.True()), v.Kind == rows.Bool
	case rows.Timestamp:
		at, ok := v.Time()
		return parquet.Int64Value(at.UnixMicro()), ok
	case rows.JSON:
		p.strings = appendJSON(p.strings, v)
		return parquet.ByteArrayValue(p.strings[from:]), true
	default:
		p.strings = append(p.strings, v.Text...)
		return parquet.ByteArrayValue(p.strings[from:]), v.Kind == rows.String
	}
}

func (p *parquetFile) writeChunk() error {
	p.group.rows += len(p.chunk[0])
	p.group.bytes += len(p.strings) + 8*len(p.chunk[0])*len(p.chunk)
	for i, column := range p.w.ColumnWriters() {
		if _, err := column.WriteRowValues(p.chunk[i]); err != nil {
			return err
		}
		p.chunk[i] = p.chunk[i][:0]
	}
	p.strings = p.strings[:0]
	if p.group.rows < groupRows && p.group.bytes < groupBytes {
		return nil
	}
	p.group.rows, p.group.bytes = 0, 0
	return p.w.Flush()
}

func (p *parquetFile) Close() error {
	if err := p.writeChunk(); err != nil {
		return err
	}
	return p.w.Close()
}
