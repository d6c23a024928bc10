package past

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestAQueryReadsPayloadsInItsFormat(t *testing.T) {
	rows := []history.Row{message("a", 1, "\x08\x07"), message("a", 2, `{"v":1}`), message("a", 3, ""), message("a", 4, "m v=2i\nbad\nm v=3i")}
	for _, c := range []struct {
		payload      pipeline.Payload
		column, want string
	}{
		{pipeline.Payload{Format: pipeline.Protobuf, Proto: `syntax = "proto3"; message M { int32 v = 1; }`}, "v", `{"v":7} {"v":0}`},
		{pipeline.Payload{Format: pipeline.Influx}, "fields.v", `{"v":2} {"v":3}`},
	} {
		q, err := Compile("SELECT "+c.column+" FROM devices", CompileOptions{Payload: c.payload})
		if err != nil {
			t.Fatal(err)
		}
		if got := runCompiled(t.Context(), q, Options{Reader: readerOf(rows, 10)}).text(); got != c.want {
			t.Errorf("%s: %s, want %s", c.payload, got, c.want)
		}
	}
	broken := pipeline.Payload{Format: pipeline.Protobuf, Proto: "message {"}
	if _, err := Compile("SELECT v FROM devices", CompileOptions{Payload: broken}); !errors.Is(err, device.ErrArgument) {
		t.Errorf("a broken .proto file: %v", err)
	}
}

func TestDividingAWholeDecimalWarnsOfTheRemainder(t *testing.T) {
	t.Parallel()
	const schema = `{"type":"record","name":"R","fields":[{"name":"v","type":{"type":"bytes","logicalType":"decimal","precision":9}}]}`
	for column, warns := range map[string]bool{"v / 2": true, "SUM(v) / 2": true, "v / 7": false, "v / 2.0": false, "FLOOR(v / 2)": false} {
		q, err := Compile("SELECT "+column+" AS x FROM devices", CompileOptions{Payload: pipeline.Payload{Format: pipeline.Avro, Schema: schema}})
		if err != nil {
			t.Fatal(err)
		}
		got := runCompiled(t.Context(), q, Options{Reader: readerOf([]history.Row{message("a", 1, "\x02\x07")}, 1)})
		if got.err != nil || strings.Contains(fmt.Sprint(got.warnings), "dropped a remainder") != warns {
			t.Errorf("%s: %+v", column, got)
		}
	}
}
