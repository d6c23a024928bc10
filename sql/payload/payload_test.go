package payload

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/pipeline"
)

var (
	jsonFormat = pipeline.Payload{}
	csvFormat  = pipeline.Payload{Format: pipeline.CSV}
	cborFormat = pipeline.Payload{Format: pipeline.CBOR}
)

// decoded returns the events of a payload, one in each line. An error begins with "!", and an
// error of the whole payload with "!!".
func decoded(d *Decoder, p pipeline.Payload, value []byte) string {
	f := NewFormat(p)
	d.Reset(value)
	batch, err := d.Decode(&f)
	if err != nil {
		return "!!" + err.Detail
	}
	lines := make([]string, len(batch.Events))
	for i, e := range batch.Events {
		if lines[i] = string(e.JSON); e.Err != nil {
			lines[i] = "!" + e.Err.Detail
		}
	}
	return strings.Join(lines, "\n")
}

// checkConverted checks what must hold for any payload in CSV or CBOR, and returns its events.
func checkConverted(t *testing.T, d *Decoder, f *Format, value []byte) (Batch, *Error) {
	t.Helper()
	d.Reset(value)
	batch, err := d.Decode(f)
	if len(batch.Events) > sql.MaxEvents || batch.Size > MaxConverted || err != nil && len(batch.Events) > 0 {
		t.Fatalf("%d events with %d bytes, and the error %v", len(batch.Events), batch.Size, err)
	}
	scanner := sql.NewScanner()
	for _, e := range batch.Events {
		if e.Err != nil || len(e.JSON) > jsontext.MaxPayload {
			continue
		}
		if err := scanner.Scan(e.JSON, &sql.Envelope{}); err != nil || !json.Valid(e.JSON) {
			t.Fatalf("the event %q is converted to %q, which is no JSON object: %v", e.Raw, e.JSON, err)
		}
	}
	return batch, err
}

func TestSplitGivesAMessageForEachEvent(t *testing.T) {
	for _, c := range []struct {
		format     pipeline.Payload
		file, want string
	}{
		{csvFormat, "\ufeffsep=,\r\na,b\r\n\r\n1,\"x\ny\"\r\n2\r\n", `[{"Value":"a,b\n1,\"x\ny\"","Number":4},{"Value":"a,b\n2","Number":6}]`},
		{pipeline.Payload{Format: pipeline.CSV, Columns: pipeline.ColumnsOf("a")}, "1\n2", `[{"Value":"1","Number":1},{"Value":"2","Number":2}]`},
		{csvFormat, "a,b\n", `[]`},
		{cborFormat, "\x82\xa0\x01\xa0", `[{"Value":"\ufffd","Number":1},{"Value":"\u0001","Number":2},{"Value":"\ufffd","Number":3}]`},
	} {
		f := NewFormat(c.format)
		messages, err := f.Split([]byte(c.file))
		type shown struct {
			Value  string
			Number int
		}
		list := []shown{}
		for _, m := range messages {
			list = append(list, shown{string(m.Value), m.Number})
		}
		if got, _ := json.Marshal(list); err != nil || string(got) != c.want {
			t.Errorf("%q: %s, %v; want %s", c.file, got, err, c.want)
		}
	}
}

func TestABareNaNIsNull(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"a":nan,"b":"nan"}`:          `{"a":null,"b":"nan"}`,
		"\ufeff{\"a\":-inf}\x00":       `{"a":null}`,
		`[{"a":NaN},{"a":[Infinity]}]`: `{"a":null}` + "\n" + `{"a":[null]}`,
		"{\"a\":nan}\n{\"b\":nan}":     "{\"a\":null}\n{\"b\":null}",
		"{}\n{\"a\":nan}\n{}":          "{}\n{\"a\":null}\n{}",
	} {
		if got := decoded(new(Decoder), jsonFormat, []byte(text)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
