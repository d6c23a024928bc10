package recordfile

import (
	"strings"
	"testing"
)

func TestStoredRowsShowWhetherTheirFileGetsOtherTypes(t *testing.T) {
	for cells, want := range map[string]bool{
		`4711|fan-2`: true, `4711|12e3`: true, `1.1|1.10`: true, `80|"72,5"`: true, `80|"90"`: true, `.5|.25`: true,
		`1|2.5||N/A`: false, `a<b|é|""`: false, `007|12`: false, `"1"|"2"`: false, `"1,5"|"2,5"`: false, `80|-`: false, `1.250|2`: false,
	} {
		text := []byte("k,v\nx," + strings.ReplaceAll(cells, "|", "\nx,"))
		for _, former := range []bool{true, false} {
			rows, _, err := referenceRows(text, Options{Name: "r.csv", reference: true, former: former})
			if got := Retypes("r.csv", rows); err != nil || got != (want && former) {
				t.Errorf("%q: got %t, %v", rows, got, err)
			}
			if Retypes("r.json.gz", rows) || Retypes("", rows) {
				t.Errorf("%q: JSON must keep its types", rows)
			}
		}
	}
}
