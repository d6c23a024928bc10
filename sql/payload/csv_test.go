package payload

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestCSVLinesBecomeEvents(t *testing.T) {
	const one, two = `{"a":1,"b":2}`, `{"a":1,"b":2}` + "\n" + `{"a":3,"b":4}`
	listed := pipeline.Payload{Format: pipeline.CSV, Columns: pipeline.ColumnsOf("a", "b")}
	renamed := listed
	renamed.Header = "true"
	by := func(delimiter string) pipeline.Payload {
		return pipeline.Payload{Format: pipeline.CSV, Delimiter: delimiter}
	}
	var d Decoder // one for all, which must not remember a header wrongly
	for _, c := range []struct {
		name        string
		format      pipeline.Payload
		value, want string
	}{
		{"header", csvFormat, "a,b\n1,2\n3,4\n", two},
		{"other order", csvFormat, "b,a\n1,2", `{"b":1,"a":2}`},
		{"Windows", csvFormat, "\ufeffa,b\r\n1,2\r\n3,4\r\n\x1a", two},
		{"carriage returns", csvFormat, "a,b\r1,2\r3,4", two},
		{"UTF-16", csvFormat, "\xff\xfea\x00,\x00b\x00\n\x001\x00,\x002\x00", one},
		{"C string", listed, "1,2\x00\x00", one},
		{"C string that is also valid deflate", pipeline.Payload{Format: pipeline.CSV, Columns: pipeline.ColumnsOf("a")}, "3.5\x00", `{"a":3.5}`},
		{"blanks and empty rows", csvFormat, "\n a , b \n\n 1 , 2 \n,\n  \n3,4", two},
		{"delimiter at the end", csvFormat, "a,b,\n1,2,\n3,4", two},
		{"column without a name", csvFormat, ",a,b\n0,1,2", one},
		{"repeated header", csvFormat, "a,b\n1,2\na,b\n3,4", two},
		{"quoting", csvFormat, "\"a,\",b\n\"x\"\"\r\ny\",5\" pipe", `{"a,":"x\"\u000d\u000ay","b":"5\" pipe"}`},
		{"empty cells", csvFormat, "a,b,c\n,\"\",1", `{"a":null,"b":"","c":1}`},
		{"semicolon", by(";"), "sep=;\na;b;c;d\n-1,5;2.5;1.234,5;x,y", `{"a":-1.5,"b":2.5,"c":"1.234,5","d":"x,y"}`},
		{"comma that may separate thousands", by("pipe"), "a|b\n1,234|2", `{"a":"1,234","b":2}`},
		{"tab", by("tab"), "a\tb\n\t2\n1\t", `{"a":null,"b":2}` + "\n" + `{"a":1,"b":null}`},
		{"space", by("space"), "a b\n1 2", one},
		{"unit separator", by("\x1f"), "a\x1fb\n1\x1f2", one},
		{"columns", listed, "1,2\n3,4", two},
		{"columns and their header", listed, "A,B\n1,2", one},
		{"columns replace the header", renamed, "1,2,3\n1,2", one},

		{"too few cells", csvFormat, "a,b\n1,2\n5\n3,4", `{"a":1,"b":2}` + "\n!cannot read line 3 of the CSV: the line has too few cells: it has 1 with the delimiter ',', but the header has 2\n" + `{"a":3,"b":4}`},
		{"too many cells", listed, "1,2,3", "!cannot read line 1 of the CSV: the line has too many cells: it has 3 with the delimiter ',', but the pipeline's columns list 2"},
		{"open quote", listed, "\"5,6\n1,2", "!cannot read line 1 of the CSV: a quotation mark is not closed\n" + one},
		{"Latin-1", listed, "K\xf6ln,1\n1,2", "!cannot read line 1 of the CSV: the line is not valid UTF-8\n" + one},
		{"wide line", listed, strings.Repeat(",", 1<<19) + "\n1,2", "!cannot read line 1 of the CSV: the line has more than 4096 cells\n" + one},
		{"no header", csvFormat, "d1,on", "!!the CSV has only one line, which is read as its header; if the messages have no header, set the pipeline's columns"},
		{"values as header", csvFormat, "d1,21.5\nd1,22", "!!cannot read line 1 of the CSV: the header has the number 21.5 in place of a name; if the messages have no header, set the pipeline's columns"},
		{"other delimiter", csvFormat, "a;b\n1;2", `!!cannot read line 1 of the CSV: the header "a;b" does not contain the delimiter ','; set the pipeline's delimiter to ';'`},
		{"declared delimiter", csvFormat, "sep=;\na;b\n1;2", `!!cannot read line 1 of the CSV: the line declares the delimiter ';', but the pipeline's delimiter is ','`},
		{"repeated name", csvFormat, "a,a\n1,2", `!!cannot read line 1 of the CSV: the header repeats the name "a"; each column needs a unique name`},
		{"blank", listed, "\r\n", "!!the CSV has no line with a value"},
		{"JSON", listed, `[ {"a":1,"b":2}]`, "!!the payload is JSON, but the pipeline's format is csv"},
		{"CBOR", listed, "\xa1aa\x18,", "!!the payload is binary data, but the pipeline's format is csv"},
		{"too many lines", listed, strings.Repeat("1,2\n", sql.MaxEvents+1), "!!the payload has more than 10000 events; send them in several messages"},
		{"long names in many lines", csvFormat, strings.Repeat("n", 100_000) + strings.Repeat("\n1", 9000), "!!the events of the payload exceed the limit of 4194304 bytes when they are converted to JSON; send them in several messages"},
	} {
		if got := decoded(&d, c.format, []byte(c.value)); got != c.want {
			t.Errorf("%s:\n%.300s\nwant\n%s", c.name, got, c.want)
		}
	}
}

func TestTypesOfCSVCells(t *testing.T) {
	for cell, want := range map[string]string{
		"0": "0", "-7": "-7", "21.50": "21.50", "+21.5": "21.5", "-.5": "-0.5", "1e-05": "1e-05", "1.5E3": "1.5E3",
		"9223372036854775807": "9223372036854775807", "-9223372036854775808": "-9223372036854775808",
		"True": "true", "false": "false", "nan": "null", "NULL": "null", `"5"`: `"5"`, `"true"`: `"true"`, `="007"`: `"007"`,
		"007": "", "+4930123": "", "12E3": "", "89014103211118510720": "", "1.2.3": "", "5.": "", "-": "", "1e+": "", "0x1F": "",
		"2026-01-02T03:04:05Z": "", "Nan": "",
	} {
		if want == "" {
			want = `"` + cell + `"`
		}
		if got := decoded(new(Decoder), csvFormat, []byte("v\n"+cell)); got != `{"v":`+want+`}` {
			t.Errorf("%s gives %s, want %s", cell, got, want)
		}
	}
}

func FuzzCSV(f *testing.F) {
	for _, seed := range []string{"a,b\n1,2\n", "\ufeffsep=;\r\na;\"b\"\"\"\r\n+.5e-3; x \r\n", "a\tb\n\"1\n2\"\t\n", "\xff\xfea\x00\n\x001\x00", "1,true\n\"x"} {
		f.Add([]byte(seed), byte(0))
		f.Add([]byte(seed), byte(5))
	}
	var d Decoder
	f.Fuzz(func(t *testing.T, value []byte, choice byte) {
		p := pipeline.Payload{Format: pipeline.CSV, Delimiter: []string{",", ";", "\t", "§"}[choice&3]}
		if choice&4 != 0 {
			p.Columns = pipeline.ColumnsOf("a", "b")
		}
		format := NewFormat(p)
		_, _ = checkConverted(t, &d, &format, value) // any input may be rejected
		if reused, fresh := decoded(&d, p, value), decoded(new(Decoder), p, value); reused != fresh {
			t.Fatalf("a decoder that has read other payloads gives\n%s\nbut a new one gives\n%s", reused, fresh)
		}
		_, _ = format.Split(value) // it must not panic

		// A text that another writer has quoted comes back unchanged.
		text := string(value) + "\n"
		if !utf8.ValidString(text) || len(text) > 1<<16 {
			return
		}
		var file bytes.Buffer
		w := csv.NewWriter(&file)
		if err := w.WriteAll([][]string{{strings.Repeat("n", textPrefix), "v"}, {"1", text}}); err != nil {
			t.Fatal(err)
		}
		var event struct{ V string }
		if got := decoded(&d, csvFormat, file.Bytes()); json.Unmarshal([]byte(got), &event) != nil || event.V != text {
			t.Fatalf("the cell %q gives %s", text, got)
		}
	})
}
