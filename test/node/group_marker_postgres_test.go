package node

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/gemello/gemello/hub/hubtest"
)

// postgresProbes ask for data and for the catalog, and provoke errors and notices that could quote a device.
func postgresProbes() []string {
	probes := []string{
		"SELECT * FROM devices ORDER BY time, deviceId",
		"SELECT count(*), count(DISTINCT deviceId), count(" + marker + "_field) FROM devices",
		"SELECT deviceId, tags FROM twins ORDER BY 1",
		"SELECT * FROM twins LIMIT 0",
		"SELECT t.deviceId, count(d.note) FROM twins t LEFT JOIN devices d ON d.deviceId = t.deviceId GROUP BY 1 ORDER BY 1",
		"SELECT note FROM devices WHERE deviceId = '" + outsider + "'",
		"SELECT note::float8 FROM devices",
		"SELECT zq_field, " + marker[:2] + "y_field FROM devices",
		"SELECT * FROM information_schema.tables ORDER BY table_name",
		"SELECT * FROM information_schema.columns ORDER BY table_name, ordinal_position",
		"SELECT * FROM pg_catalog.pg_tables ORDER BY tablename",
		`SELECT c.relname FROM pg_catalog.pg_class c LEFT JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind IN ('r','p','')`,
		`SELECT * FROM "alarm-event"`,
		"SELECT attrelid::regclass, attname FROM pg_attribute ORDER BY 1, 2",
		"SELECT rolname FROM pg_roles ORDER BY 1",
		"SHOW ALL",
	}
	for _, topic := range topicsWithDevices() {
		probes = append(probes, fmt.Sprintf("SELECT * FROM %q", topic))
	}
	return probes
}

// askPostgresEverything checks that no answer on listeners.postgres has the marker, and returns the answers.
func (r *markerRig) askPostgresEverything() map[string]string {
	all := map[string]string{}
	for _, role := range limitedRoles() {
		tool := mustConnectTool(r.Node, "a-"+role, r.secrets[role])
		for _, query := range postgresProbes() {
			answer := tool.ask(query)
			r.wantNoMarker(role, query, answer)
			all[role+": "+query] = answer
		}
		for _, topic := range topicsWithDevices() {
			if answer := all[fmt.Sprintf("%s: SELECT * FROM %q", role, topic)]; !regexp.MustCompile(`^ERROR.*42P01`).MatchString(answer) {
				r.T.Errorf("%s reads %s: %s", role, topic, answer)
			}
		}
		if answer := all[role+": "+postgresProbes()[0]]; !strings.Contains(answer, insider) {
			r.T.Errorf("%s does not see the group's own messages: %s", role, answer)
		}
	}
	return all
}

// wantTheAdminToSeeTheMarkerInPostgres shows that the probes are well aimed, and fills any cache with the marker.
func (r *markerRig) wantTheAdminToSeeTheMarkerInPostgres() {
	tool := mustConnectTool(r.Node, "a-admin", r.secrets["admin"])
	for _, query := range []string{"SELECT * FROM devices", "SELECT * FROM twins", "SELECT * FROM information_schema.columns"} {
		hubtest.Eventually(r.T, "the marker in "+query, func() bool { return strings.Contains(tool.ask(query), marker) })
	}
}
