package rowfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

func planOf(s *shred.Sample) shred.Plan {
	columns, _ := shred.Registry{}.Choose(s, []history.Field{{Path: []string{"n"}, Type: history.Integer}}, shred.Use{})
	return shred.Plan{Columns: columns}
}

func writeFields(t testing.TB, rows []history.Row) ([]byte, Summary) {
	t.Helper()
	var b Buffer
	for i := range rows {
		b.Add(&rows[i])
	}
	var file bytes.Buffer
	s, err := b.WriteWith(&file, planOf(b.Sample()))
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes(), s
}

func rowsOf(bodies ...string) (rows []history.Row) {
	for i, body := range bodies {
		rows = append(rows, history.Row{Key: []byte("a"), Time: 1_767_225_600_000, Offset: int64(i), Body: []byte(body)})
	}
	return rows
}

func documentedRows() []history.Row {
	rows := rowsOf(
		`{"t":21,"n":1,"on":true,"gps":{"fix":"3d"}}`,
		`{"T":21.5,"n":2.5,"on":false,"gps":{"fix":"2d"},"list":[1]}`,
		`{"t":21.0,"n":3}`,
		`[{"t":1},{"t":2}]`,
	)
	rows[2].Properties = []byte(`{"$.ctime":"2025-12-31T23:59:59Z"}`)
	return rows
}

func TestTheLibraryReadsTheDocumentedFields(t *testing.T) {
	data, s := writeFields(t, documentedRows())
	f, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	const want = `	required binary body;
	required group fields {
		required group gps {
			optional binary fix (STRING);
		}
		optional int64 n (INT(64,true));
		optional boolean on;
		optional double t;
	}
	required group marks {
		required int64 integers (INT(64,true));
		required int64 lag (INT(64,true));
		required int64 omitted (INT(64,true));
		required int64 others (INT(64,true));
	}
	required int64 measured (TIMESTAMP(isAdjustedToUTC=true,unit=MILLIS));
}`
	// The released version refuses any other version, and finds its columns by their positions.
	version, _ := f.Lookup(formatKey)
	if got := f.Schema().String(); !strings.HasSuffix(got, want) || version != "1" || f.Root().Column("body").Index() != bodyColumn {
		t.Errorf("the version is %s, and the schema is\n%s", version, got)
	}
	rows := make([]parquet.Row, 5)
	reader := f.RowGroups()[0].Rows()
	defer reader.Close()
	n, _ := reader.ReadRows(rows)
	var got []string
	for _, row := range rows[:n] {
		got = append(got, fmt.Sprint(row[bodyColumn+1:]))
	}
	if want := []string{
		"[3d 1 true 21 8 0 0 0 1767225600000]", "[2d <null> false 21.5 8 0 2 549755813888 1767225600000]",
		"[<null> 3 <null> 21 0 -10000000 0 0 1767225599000]", "[<null> <null> <null> <null> 0 0 0 -9223372036854775808 1767225600000]",
	}; !slices.Equal(got, want) {
		t.Errorf("the rows are %q", got)
	}
	if plain, err := read(open(t, data, s), everything); err != nil || !equalRows(plain, documentedRows()) {
		t.Errorf("without the fields, the rows are %v (%v)", plain, err)
	}
}

// readPages describes all that the pages of a file have.
func readPages(f *File) (string, error) {
	var text strings.Builder
	filter := history.Filter{From: math.MinInt64, To: math.MaxInt64, Paged: true}
	for _, field := range f.Fields() {
		filter.Fields = append(filter.Fields, field.Path)
	}
	for _, p := range f.Parts(filter) {
		err := p.Scan(context.Background(), func(b *history.Batch) error {
			for column := history.LagColumn; column < len(filter.Fields); column++ {
				v, err := b.Page.Vector(column)
				var unstored history.RowSet
				if err == nil && column >= 0 {
					err = b.Page.AddUnstored(&unstored, column)
				}
				if err != nil {
					return err
				}
				fmt.Fprintln(&text, v.Present[0], unstored[0], v.Floats, v.Integers != nil && v.Integers.Has(0), v.Ints, v.Codes, v.Texts)
			}
			return nil
		})
		if err != nil {
			return "", err
		}
	}
	return text.String(), nil
}

func TestDamageNeverGivesWrongFields(t *testing.T) {
	data, s := writeFields(t, documentedRows())
	want, err := readPages(open(t, data, s))
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for i := range s.Bytes - s.FooterBytes {
		changed := bytes.Clone(data)
		changed[i] ^= 1 << (i % 8)
		f := open(t, changed, s)
		got, err := readPages(f)
		_, named := errors.AsType[*history.FileError](err)
		if err == nil && got != want || err != nil && (!named || !errors.Is(err, ErrDamaged) || f.Verify(t.Context()) == nil) {
			t.Fatalf("byte %d: %v\n%s", i, err, got)
		}
		if err != nil {
			found++
		}
	}
	if found == 0 {
		t.Error("no damage was noticed")
	}
}

func TestAMergeGivesColumnsToTheRowsOfOldFiles(t *testing.T) {
	rows := readings(50, 60)
	oldData, oldSummary := write(t, rows[:1700])
	newData, newSummary := writeFields(t, rows[1700:])
	files := []*File{open(t, oldData, oldSummary), open(t, newData, newSummary)}
	sample, err := SampleOf(t.Context(), files...)
	if err != nil {
		t.Fatal(err)
	}
	var merged, plain bytes.Buffer
	s, err := Merge(t.Context(), &merged, files, planOf(sample))
	_, err2 := Merge(t.Context(), &plain, files, shred.Plan{})
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	got, err := readPages(open(t, merged.Bytes(), s))
	direct, directSummary := writeFields(t, rows)
	want, _ := readPages(open(t, direct, directSummary))
	if n := len(open(t, merged.Bytes(), s).Fields()); err != nil || n != 6 || got != want {
		t.Errorf("the merged file has %d fields, or other values than a file of the same rows (%v)", n, err)
	}
	if 10*merged.Len() > 17*plain.Len() {
		t.Errorf("the file has %d bytes, and %d without columns", merged.Len(), plain.Len())
	}
}

// FuzzFieldColumn decodes pages whose checksum is right, although their content is not.
func FuzzFieldColumn(f *testing.F) {
	f.Add([]byte{2, 0, 0, 0, 4, 1, 1, 0, 0, 0, 'a', 0, 0, 0, 0}, uint8(history.Text))
	f.Add([]byte{2, 0, 0, 0, 4, 1, 3}, uint8(history.Boolean))
	f.Add([]byte{0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8}, uint8(history.Number))
	f.Fuzz(func(t *testing.T, page []byte, kind uint8) {
		c := fieldColumn{column: column{plain: page}, kind: history.FieldType(kind), optional: true}
		if c.kind != history.Text && c.kind != history.Boolean { // the library decodes integers and dictionaries
			c.kind = history.Number
		}
		var v history.Vector
		if c.decode(2) {
			if c.show(&v, 0, 2); len(v.Floats)+len(v.Codes) != 2 || !allBelow(v.Codes, int(v.NullCode)) {
				t.Errorf("the vector is %+v", v)
			}
		}
	})
}

func TestAColumnGivesUpItsDictionaryWhenTheValuesStopRepeating(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const n = 12 * pageRows
	rows, id := make([]history.Row, n), func(i int) int { return max(i, pageRows*3) }
	for i := range rows {
		body := fmt.Appendf(nil, `{"unique":%d.5,"x":%d.5,"n":%[2]d,"s":"%[2]d"}`, i, id(i))
		rows[i] = history.Row{Key: []byte("a"), Offset: int64(i), Body: body}
		if i < pageRows {
			rows[i].Body = []byte(`{}`)
		}
	}
	data, s := writeFields(t, rows)
	f := open(t, data, s)
	for i, field := range f.Fields() {
		if pages := metadataOf(f, parsedOf(f).RowGroups()[0], f.fields.first+i).EncodingStats; len(pages) != 3 || field.Path[0] == "unique" && pages[1].Count != 1 {
			t.Errorf("the column %v has the pages %v", field, pages)
		}
	}
	type fields struct {
		X float64 `parquet:"x,optional"`
		N int     `parquet:"n,optional"`
		S string  `parquet:"s,optional"`
	}
	outside, err := parquet.Read[struct {
		Fields fields `parquet:"fields"`
	}](bytes.NewReader(data), s.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	first := 0
	err = f.Parts(history.Filter{To: 1, Paged: true, Fields: [][]string{{"x"}, {"n"}, {"s"}}})[0].Scan(t.Context(), func(b *history.Batch) error {
		x, err1 := b.Page.Vector(0)
		whole, err2 := b.Page.Vector(1)
		text, err3 := b.Page.Vector(2)
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		for i := x.Present.Next(0); i < b.Len; i++ {
			own, want := fields{x.Floats[i], int(whole.Ints[i]), string(text.Texts[text.Codes[i]])}, id(first+i)
			if own != (fields{float64(want) + 0.5, want, fmt.Sprint(want)}) || outside[first+i].Fields != own {
				return fmt.Errorf("row %d is %v, and for the library %v", first+i, own, outside[first+i])
			}
		}
		first += b.Len
		return nil
	})
	if err != nil || first != n {
		t.Errorf("read %d rows: %v", first, err)
	}
}
