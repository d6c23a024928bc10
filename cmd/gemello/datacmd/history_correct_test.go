package datacmd_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// meters is a node with the meters m1 and m2. Each has imported readings at 10:15 on three days before today.
type meters struct {
	*cmdtest.Node
	t    *testing.T
	days [3]string
}

func startMeters(t *testing.T, query string) *meters {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	m := &meters{Node: cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--files.keep_free", "1MiB"), t: t}

	m.Expect(t, cli.ExitDone, `{name: meter, devices: "tags.kind = 'meter'", fields: {energy: {type: number, min: 0}}}`, "type apply -f -")
	m.Expect(t, cli.ExitDone, query, "pipeline apply daily -f - --delay 1s --repair 14d")

	file := ""
	for i := range m.days {
		m.days[i] = time.Now().UTC().AddDate(0, 0, i-4).Format(time.DateOnly)
		file += fmt.Sprintf(`{"time":"%sT10:15:03Z","energy":%d}`+"\n", m.days[i], 10*(i+1))
	}

	for _, id := range []string{"m1", "m2"} {
		m.Must(t, "device", "create", id, "--tags", `{"kind":"meter","tenant":"A"}`)
		m.Expect(t, cli.ExitDone, file, "history import - --raw --time-column time --device "+id)
	}
	return m
}

// await waits until a query gives some lines of CSV, without any warning about its rows.
func (m *meters) await(query, want string) {
	m.t.Helper()

	var stdout, stderr string
	defer func() {
		if m.t.Failed() {
			m.t.Logf("the last query has printed %s%s", stdout, stderr)
		}
	}()

	cmdtest.Poll(m.t, query+" gives "+want, func() bool {
		_, stdout, stderr = m.Run(m.t, "", "sql", query, "--from", "10d", "--format", "csv")
		return strings.Join(strings.Fields(stdout)[min(1, len(stdout)):], " ") == want && !strings.Contains(stderr, "repair")
	})
}

func (m *meters) want(query, want string) {
	m.t.Helper()
	stdout := m.Must(m.t, "sql", query, "--from", "10d", "--format", "csv")
	if got := strings.Join(strings.Fields(stdout)[1:], " "); got != want {
		m.t.Errorf("%s gives %s, want %s", query, got, want)
	}
}

const (
	byTenant = "SELECT $tags.tenant AS tenant, SUM(energy) AS kwh INTO daily FROM devices TIMESTAMP BY $time GROUP BY $tags.tenant, TumblingWindow(day, 1)"
	tenants  = "SELECT tenant, CAST(SUM(kwh) AS bigint) AS kwh FROM daily GROUP BY tenant ORDER BY tenant"
	sums     = "SELECT deviceId, COUNT(*) AS n, CAST(SUM(energy) AS bigint) AS kwh FROM devices GROUP BY deviceId ORDER BY deviceId"
)

func TestReadingsAreVoidedCorrectedAndBroughtBack(t *testing.T) {
	m := startMeters(t, byTenant)
	void := fmt.Sprintf("history void m1 --from %s --to %s", m.days[0], m.days[1])
	correct := fmt.Sprintf("history correct m1 --at %sT10:15Z", m.days[2])

	m.Expect(t, cli.ExitFailed, "", strings.Replace(void, "m1", "m9", 1), "nothing was changed", "check the spelling")
	m.Expect(t, cli.ExitFailed, "", "history void m1 --from 2020-01-01 --to 2020-01-02", "nothing was changed")
	m.Expect(t, cli.ExitFailed, "", correct+" enrgy=1", `no reading of that time has the field "enrgy"`)
	m.Expect(t, cli.ExitFailed, "", correct+" energy=much", "does not fit the field energy")
	m.Expect(t, cli.ExitFailed, "", correct+" energy=-1", "beyond the min")
	m.Expect(t, cli.ExitDone, "", void+" --dry-run", "would void 1 reading of m1")
	m.want(sums, "m1,3,60 m2,3,60")

	id := regexp.MustCompile(`correction (\w+)`).FindStringSubmatch(m.Expect(t, cli.ExitDone, "", void+" --reason spike"))[1]
	m.Expect(t, cli.ExitDone, "", correct+" energy=5", `"energy":5.0`)
	m.want(sums, "m1,2,25 m2,3,60")
	m.await(tenants, "A,85")

	m.Expect(t, cli.ExitFailed, "", void, "already like that")
	m.Expect(t, cli.ExitDone, "", "history corrections", id, "spike", "correct energy=5.0")
	m.Expect(t, cli.ExitDone, "", "history m1 --from 10d", `"energy":10`, `"voided":true`)
	m.Expect(t, cli.ExitDone, "", "audit", id)

	m.Must(t, "history", "corrections", "undo", id)
	m.want(sums, "m1,3,35 m2,3,60")
	m.await(tenants, "A,95")
}

func TestBackdatedTagsReachQueriesAndRepairs(t *testing.T) {
	for name, query := range map[string]string{"tags": byTenant, "twin": strings.ReplaceAll(byTenant, "$tags", "$twin.tags")} {
		t.Run(name, func(t *testing.T) {
			m := startMeters(t, query)
			m.await(tenants, "A,120")

			m.Expect(t, cli.ExitDone, "", `twin patch m1 --tags {"tenant":"B"} --since `+m.days[1], `"B" (backdated)`)
			m.Expect(t, cli.ExitDone, "", `twin patch m2 --tags {"tenant":"C"} --since start --until `+m.days[1])
			m.Expect(t, cli.ExitDone, "", "twin get m2", `"tenant": "A"`)
			m.await(tenants, "A,60 B,50 C,10")

			// The readings of a deleted device keep their tags, also when its ID is used again.
			m.Must(t, "device", "delete", "m1")
			const dated = "SELECT d.$tags.tenant FROM devices d WHERE deviceId = 'm1' ORDER BY $time"
			m.want(dated, "A B B")
			m.Must(t, "device", "create", "m1", "--tags", `{"tenant":"new"}`)
			m.want(dated, "A B B")

			m.Must(t, "pipeline", "repair", "daily", "--from", "-10d")
			m.await(tenants, "A,60 B,50 C,10")
		})
	}
}

func TestLimitedUsersCannotCorrectThePast(t *testing.T) {
	m := startMeters(t, byTenant)
	_, token := m.CreateUser(t, "ana", "--role", "operator", "--devices", "tags.tenant = 'A'")

	for _, line := range []string{"history void m1 --from 10d --to now", `twin patch m1 --tags {"note":1} --since 3d`, "history corrections"} {
		m.Expect(t, cli.ExitFailed, "", line+" --token-file "+token, "limited to a group")
	}
	m.Expect(t, cli.ExitDone, "", "twin periods m1 --token-file "+token, "tenant")
}

func TestAnErasureKeepsOnlyTheRowsOfItsWindowsUntilTheOwnerForcesThem(t *testing.T) {
	m := startMeters(t, byTenant)
	m.Must(t, "device", "create", "gone", "--tags", `{"kind":"meter","tenant":"A"}`)
	send := func(id string, day, energy int) {
		line := fmt.Sprintf(`{"time":"%sT11:00:00Z","energy":%d}`, m.days[day], energy)
		m.Expect(t, cli.ExitDone, line, "history import - --raw --time-column time --device "+id)
	}

	send("gone", 0, 1000)
	send("gone", 2, 1000)
	m.await(tenants, "A,2120")
	m.Must(t, "pipeline", "repair", "daily") // a repair that is still due would find the erased readings gone
	m.Must(t, "history", "delete", "gone")

	send("m1", 1, 1)
	m.await(tenants, "A,2121")

	send("m1", 0, 2)
	cmdtest.Poll(t, "the row is outdated", func() bool { return strings.Contains(m.Must(t, "pipeline", "show", "daily"), "--force") })
	m.want(tenants, "A,2121")

	m.Must(t, "pipeline", "repair", "daily", "--force")
	m.await(tenants, "A,1123")

	send("m1", 0, 4)
	m.await(tenants, "A,1127")
}

func TestACorrectionMeansOneReading(t *testing.T) {
	m := startMeters(t, byTenant)
	at := m.days[0] + "T12:00:00Z"
	messages := []string{`[{"n":1},{"n":9000},{"n":3}]`, `{"a":1}`, `{"b":2}`}

	m.Must(t, "device", "create", "plain")
	for _, body := range messages {
		m.Expect(t, cli.ExitDone, `{"time":"`+at+`","body":`+body+`}`, "history import - --device plain")
	}

	correct := "history correct plain --at " + at
	m.Expect(t, cli.ExitFailed, "", correct+" n=2", "several readings", "--where 'n=")
	m.Expect(t, cli.ExitFailed, "", correct+" a=1,5", "write a number")
	m.Expect(t, cli.ExitFailed, "", correct+" a=5 --module other", "nothing was changed")
	m.Expect(t, cli.ExitDone, "", correct+" n=2 --where n=9000", "corrected 1 reading")
	m.Expect(t, cli.ExitDone, "", correct+" a=10 b=20 --module=", "corrected 2 readings")
	m.want("SELECT SUM(n) AS n, SUM(a) AS a, SUM(b) AS b FROM devices WHERE deviceId = 'plain'", "6,10,20")
	m.Expect(t, cli.ExitDone, "", "audit --device plain --since start", "history/corrections/")
}

func TestAnExportCarriesCorrectionsAndTagsOver(t *testing.T) {
	m := startMeters(t, byTenant)
	m.Expect(t, cli.ExitDone, "", fmt.Sprintf("history correct m1 --at %sT10:15Z energy=7", m.days[0]))
	m.Expect(t, cli.ExitDone, "", fmt.Sprintf("history void m1 --from %s --to %s", m.days[1], m.days[2]))

	m.Expect(t, cli.ExitDone, `{"id":"m3","tags":{"kind":"meter","tenant":"C"}}`, "device import")
	m.Expect(t, cli.ExitDone, m.Must(t, "history", "m1", "--from", "start"), "history import - --raw --device m3")
	m.await(tenants, "A,97 C,37")
}

func TestAnErasureReachesTheTagsOfADeletedDevice(t *testing.T) {
	m := startMeters(t, byTenant)
	m.Must(t, "twin", "patch", "m1", "--tags", `{"tenant":"Rossi"}`, "--since", m.days[1])
	m.Expect(t, cli.ExitDone, "", "twin log m1", `"since":"`+m.days[1])

	m.Must(t, "device", "delete", "m1")
	m.Must(t, "device", "create", "m1")
	m.Expect(t, cli.ExitDone, "", "twin periods m1", "an earlier device", "Rossi")

	m.Must(t, "device", "delete", "m1")
	if _, _, stderr := m.Run(t, "", "history", "delete", "m1"); stderr != "" {
		t.Errorf("the erasure warns: %s", stderr)
	}
	m.Expect(t, cli.ExitFailed, "", "twin periods m1", "not found")
}

func TestTheProblemOfASpikeEndsWithItsVoid(t *testing.T) {
	m := startMeters(t, "SELECT deviceId, INCREASE(energy) AS kwh INTO daily FROM devices TIMESTAMP BY $time "+
		"GROUP BY deviceId, TumblingWindow(day, 1) HOLD Duration(day, 2)")
	isListed := func() bool { return strings.Contains(m.Must(t, "problems", "--json"), "counterSpikes") }

	spike := fmt.Sprintf(`{"time":"%sT23:00:00Z","energy":9000}`, m.days[1])
	m.Expect(t, cli.ExitDone, spike, "history import - --raw --time-column time --device m1")
	cmdtest.Poll(t, "the spike is a problem", isListed)

	m.Must(t, "history", "void", "m1", "--from", m.days[1]+"T22:00:00Z", "--to", m.days[2]+"T00:00:00Z")
	cmdtest.Poll(t, "the problem has ended", func() bool { return !isListed() })
}
