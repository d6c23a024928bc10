package devicecmd

import (
	"strings"
	"testing"
)

func TestTheFileListShowsLeasesOnlyIfThereAreAny(t *testing.T) {
	files := []listedFile{{Name: "d1/a"}, {Name: "d1/b", LeaseState: "leased"}}
	for count, want := range map[int]string{
		1: "NAME SIZE MODIFIED d1/a 0 0001-01-01T00:00:00Z",
		2: "NAME SIZE MODIFIED LEASE d1/a 0 0001-01-01T00:00:00Z - d1/b 0 0001-01-01T00:00:00Z leased",
	} {
		var out strings.Builder
		if err := printFiles(&out, files[:count]); err != nil || strings.Join(strings.Fields(out.String()), " ") != want {
			t.Errorf("the table is (error %v):\n%s", err, &out)
		}
	}
}
