package kinds

import (
	"strings"
	"testing"
)

func TestCheckFindsARenamedFieldOnlyIfTheReaderSelectsItsType(t *testing.T) {
	const (
		renamed = "charge: {type: number, unit: V}"
		all     = "SELECT battery FROM devices"
		none    = "<nil> []"
		missing = "reads the field battery of devices, which nothing in the folder provides"
	)
	for _, c := range []struct{ probe, query, external, want string }{
		{renamed, all + " WHERE $twin.tags.kind = 'probe'", "", missing},
		{renamed, all + " d WHERE battery < 3 AND d.$twin.tags.kind = 'probe' AND $twin.tags.site = 'a'", "", missing},
		{renamed, all, "", none},
		{renamed, all + " WHERE $twin.tags.kind = 'probe' OR battery < 3", "", none},
		{renamed, all + " WHERE $twin.tags.kind = 'door'", "", none},
		{renamed, all, "field/battery", none},
		{renamed, "SELECT COALESCE(battery, charge) AS volts FROM devices", "", none},
		{"battery: {type: number, unit: V}, " + renamed, all, "", none},
		{"temperature: {type: number, unit: K}", all, "", none},
	} {
		got := mistakesOfSite(map[string]string{
			"hub.yaml":             "name: site\nexternal: [" + c.external + "]",
			"types/door.yaml":      "devices: tags.kind = 'door'\nfields: {battery: {type: number, unit: V}}",
			"types/probe.yaml":     "devices: tags.kind = 'probe'\nfields: {" + c.probe + "}",
			"dashboards/site.yaml": "panels:\n- kind: table\n  title: Batteries\n  sql: " + c.query,
		})
		if !strings.Contains(got, c.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.query, got, c.want)
		}
	}
}
