package definition

import (
	"strings"
	"testing"
)

func TestAComparisonSaysWhatItNeeds(t *testing.T) {
	sum := Query{SQL: "SELECT SUM(a) AS a FROM devices"}
	for _, c := range []struct {
		panel      Panel
		zone, want string
	}{
		{panel: Panel{Kind: Number, Query: sum, Compare: PreviousYear}, zone: "UTC"},
		{panel: Panel{Kind: Number, Query: sum, Compare: PreviousYear}, want: "set timeZone"},
		{panel: Panel{Kind: Number, Query: sum, Compare: "year"}, zone: "UTC", want: "use previous-period"},
		{panel: Panel{Kind: Gauge, Query: sum, Compare: PreviousYear}, zone: "UTC", want: "only a panel of the kind"},
		{panel: Panel{Kind: Number, Query: Query{Devices: "SELECT COUNT() FROM devices"}, Compare: PreviousYear}, zone: "UTC", want: "needs sql"},
	} {
		d := Dashboard{Name: "d", Range: LastYear, TimeZone: c.zone, Panels: []Panel{c.panel}}
		err := d.Normalize()
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: got %v, want %q", c.panel, err, c.want)
		}
	}
}
