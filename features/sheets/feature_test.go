package sheets

import (
	"strings"
	"testing"
)

func TestASmallFileThatWouldTakeMuchMemoryIsRefused(t *testing.T) {
	for _, c := range []struct {
		name, header string
		rows         int
		want         string
	}{
		{name: "many rows", header: "deviceId", rows: maxRows + 1, want: "10000 rows"},
		{name: "many columns", header: "deviceId" + strings.Repeat(",a", 60_000), rows: 1, want: "200 names"},
		{name: "a long name", header: "deviceId," + strings.Repeat("a", 101), rows: 1, want: "100 bytes"},
		{name: "a deep tag in each row", header: "deviceId,tags" + strings.Repeat(".a", 40), rows: 9999, want: "200000 cells"},
	} {
		if _, err := describe([]byte(c.header + strings.Repeat("\nd,1", c.rows))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error about %s", c.name, err, c.want)
		}
	}

	if out, err := describe([]byte("Our meters\ndeviceId,flat\nm1,1\nm2,2\n")); err != nil || len(out.Rows) != 2 {
		t.Errorf("an ordinary file gives %+v, %v", out, err)
	}
}
