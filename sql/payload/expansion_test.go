package payload

import (
	"compress/flate"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestASmallMessageCannotHoldTooManyValues(t *testing.T) {
	const n = 100_000
	for _, c := range []struct {
		format pipeline.Payload
		text   string
	}{
		{jsonFormat, `{"v":[` + strings.Repeat("1,", n) + "1]}"},
		{csvFormat, "v\n1\n" + strings.Repeat(",\n", n)},
		{csvFormat, "v\r1\r" + strings.Repeat("v\r", n)},
		{cborFormat, "\xa1av\x9f" + strings.Repeat("\xc2\x41\x01", n) + "\xff"},
		{cborFormat, "\xa1av\xbf" + strings.Repeat("\x01\x01", n) + "\xff"},
	} {
		var d Decoder
		f := NewFormat(c.format)
		d.Reset(compress(t, Gzip, flate.DefaultCompression, c.text))
		if _, err := d.Decode(&f); err == nil || !err.TooLarge || !strings.Contains(err.Detail, "values for that size") {
			t.Errorf("%.12q in gzip: %v", c.text, err)
		}
		d.Reset([]byte(c.text))
		if _, err := d.Decode(&f); err != nil {
			t.Errorf("%.12q without compression: %v", c.text, err)
		}
	}
}

func TestWellCompressedBatchesAreRead(t *testing.T) {
	var counted strings.Builder
	counted.WriteString("n,a,b,c,d,e,f,g,h,i,j,k,l,m,o,p,q,r,s,t\r\n")
	for i := range sql.MaxEvents {
		fmt.Fprintf(&counted, "%d%s\r\n", i, strings.Repeat(",0", 19))
	}
	for _, c := range []struct {
		format pipeline.Payload
		text   string
	}{
		{jsonFormat, strings.Repeat(`{"id":"press-1","temperature":21.5,"humidity":40,"pressure":1013,"on":true,"mode":"auto"}`+"\n", sql.MaxEvents)},
		{cborFormat, strings.Repeat("\xa4aa\x01ab\x02ac\x03ad\x04", sql.MaxEvents)},
		{csvFormat, "a,b,c,d,e\r\n" + strings.Repeat("1,2,3,4,5\r\n", sql.MaxEvents)},
		{csvFormat, counted.String()},
	} {
		var d Decoder
		f := NewFormat(c.format)
		d.Reset(compress(t, Gzip, flate.DefaultCompression, c.text))
		if batch, err := d.Decode(&f); err != nil || len(batch.Events) != sql.MaxEvents {
			t.Errorf("%.12q: %d events, and the error %v", c.text, len(batch.Events), err)
		}
	}
}
