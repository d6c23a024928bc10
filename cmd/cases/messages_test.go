package cases

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

func gzipped(t *testing.T, text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write([]byte(text)); errors.Join(err, w.Close()) != nil {
		t.Fatal("cannot compress the text")
	}
	return b.String()
}

func TestInputsInEveryFormat(t *testing.T) {
	const (
		query = "query: SELECT deviceId, v INTO o FROM devices TIMESTAMP BY t\nexpect: [{deviceId: a, v: 1}, {deviceId: b, v: 2}]\n"
		rows  = "a,2024-03-04T10:00:00Z,1\nb,2024-03-04T11:00:00Z,2\n"
		table = "deviceId,t,v\n" + rows
		first = `{"deviceId":"a","t":"2024-03-04T10:00:00Z","v":1}`
		lines = first + "\n" + `{"deviceId":"b","t":"2024-03-04T11:00:00Z","v":2}`
		mapA  = "\xa3hdeviceIdaaat\xc1\x1a\x65\xe5\x9b\x20av\x01"
		mapB  = "\xa3hdeviceIdabat\xc1\x1a\x65\xe5\xa9\x30av\x02"
		hexB  = "a3 686465766963654964 6162 6174 c11a65e5a930 6176 02"
	)
	cut := gzipped(t, lines)[:30]
	for _, c := range []struct{ keys, file, content, want string }{
		{"format: csv\ninputs: in.csv", "in.csv", table, "passed"},
		{"format: csv\ndelimiter: tab\ninputs: in.txt.gz", "in.txt.gz", gzipped(t, strings.ReplaceAll(table, ",", "\t")), "passed"},
		{"format: csv\ncolumns: deviceId,t,v\ninputs: |\n  " + strings.ReplaceAll(rows, "\n", "\n  "), "", "", "passed"},
		{"format: csv\ncolumns: [deviceId, t, v]\ninputs: ['a,2024-03-04T10:00:00Z,1', 'b,2024-03-04T11:00:00Z,2']", "", "", "passed"},
		{"format: cbor\ninputs: in.bin", "in.bin", "\x82" + mapA + mapB, "passed"},
		{"format: cbor\ninputs: [!file a.cbor, !hex " + hexB + "]", "a.cbor", mapA, "passed"},
		{"inputs: in.cbor", "in.cbor", mapA + mapB, "passed"},
		{"inputs: in.jsonl.gz", "in.jsonl.gz", gzipped(t, lines), "passed"},
		{"inputs: in.csv.gz", "in.csv.gz", gzipped(t, table), "passed"},
		{"inputs:\n- !!binary " + base64.StdEncoding.EncodeToString([]byte(gzipped(t, first))) + "\n- {deviceId: b, t: 2024-03-04T11:00:00Z, v: 2}", "", "", "passed"},

		{"format: csv\ninputs: in.csv", "in.csv", table + "c,5\n", "in.csv: line 4: malformed"},
		{"format: csv\nrefused: 1\ninputs: in.csv", "in.csv", table + "c,5\n", "passed"},
		{"format: csv\ndelimiter: ;\ninputs: in.csv", "in.csv", table, "set the pipeline's delimiter to ','"},
		{"format: csv\ninputs: {devices: {file: in.csv, delimiter: ;}}", "in.csv", table, "differs from that of the pipeline"},
		{"format: cbor\ninputs: in.cbor", "in.cbor", "\x83" + mapA + mapB + "\x07", "in.cbor: item 3: malformed"},
		{"format: cbor\ninputs: in.cbor", "in.cbor", mapA + mapB[:5], "in.cbor: cannot read the CBOR at byte 28: the payload is truncated"},
		{"inputs: in.gz", "in.gz", cut, "in.gz: the gzip stream is truncated"},
		{"delimiter: ;\ninputs: in.csv", "in.csv", table, "applies only to the format csv"},
	} {
		files := map[string]string{"case.yaml": query + c.keys}
		if c.file != "" {
			files[c.file] = c.content
		}
		got := runFile(t, filepath.Join(put(t, files), "case.yaml"), Options{})[0]
		if got = cmp.Or(got, "passed"); !strings.Contains(got, c.want) || strings.HasPrefix(c.want, "passed") != strings.HasPrefix(got, "passed") {
			t.Errorf("%s:\n%s\nwant %s", c.keys, got, c.want)
		}
	}
}
