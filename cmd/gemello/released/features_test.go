package released_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
)

// hasFeatures reports whether a release had users, sinks, enrollments, campaigns, gateways, joins
// and session windows.
func hasFeatures(release string) bool { return release != firstRelease && release != "f558cfa9" }

func releasedSecretFile(release string) string {
	return filepath.Join("..", "testdata", "released", release+".secret")
}

// releasedOperators returns the pipelines over readings that have a join, a session window and
// reference data.
func releasedOperators(t *testing.T) []map[string]any {
	t.Helper()
	return []map[string]any{
		{"name": "paired", "query": `SELECT a.deviceId AS k, b.deviceId AS other, 1 AS n INTO paired
			FROM readings a TIMESTAMP BY t JOIN readings b TIMESTAMP BY t ON a.site = b.site AND DATEDIFF(hour, a, b) BETWEEN 0 AND 160
			WHERE a.state = 'off' AND b.state = 'on'`},
		{"name": "visits", "query": `SELECT site AS k, COUNT(*) AS n INTO visits FROM readings TIMESTAMP BY t GROUP BY site, SessionWindow(day, 180, 180)`},
		{"name": "priced", "references": map[string]string{"prices": configtest.File(t, "prices.csv", "site,price\na,3\nb,50\n")},
			"query": `SELECT r.site AS k, COUNT(*) AS n, SUM(p.price) AS cost INTO priced
			FROM readings r TIMESTAMP BY t JOIN prices p ON r.site = p.site GROUP BY r.site, TumblingWindow(day, 366)`},
	}
}

// checkReleasedOperators compares the rows of releasedOperators. Their windows must have been closed.
func checkReleasedOperators(t *testing.T, h *cmdtest.KilledHub) {
	t.Helper()
	for _, c := range []struct {
		topic string
		n     float64
		want  []string
	}{
		{"paired", 2, []string{"map[k:d0 n:1 other:d0]", "map[k:d1 n:1 other:d0]"}},
		{"visits", 5, []string{"map[k:a n:4]", "map[k:b n:1]"}},
		{"priced", 5, []string{"map[cost:12 k:a n:4]", "map[cost:50 k:b n:1]"}},
	} {
		var got []string
		for _, row := range releasedRows(t, h, c.topic, c.n) {
			got = append(got, fmt.Sprint(row))
		}
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("the rows of %s are %q, want %q", c.topic, got, c.want)
		}
	}
}

// writeReleasedFeatures creates users, enrollments, a campaign and sinks.
func writeReleasedFeatures(t *testing.T, h *cmdtest.KilledHub, release string) {
	t.Helper()
	secret := h.CLI("user", "create", "analyst", "--role", "viewer", "--topics", "site*")
	if err := os.WriteFile(releasedSecretFile(release), []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	h.CLI("user", "create", "deploy", "--role", "operator")
	h.CLI("enrollment", "create", "sn-4711", "--device-id", "pump-1", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	h.CLI("enrollment-group", "create", "sensors", "--tags", `{"site":"lab"}`, "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)

	h.CLI("update", "add", "board", "2.0", configtest.File(t, "board.bin", "an image"))
	h.CLI("campaign", "create", "board-2", "--update", "board:2.0", "--where", "deviceId = 'fleet-3'", "--offer-time", campaign.MaxDuration.String())
	hubtest.Eventually(t, "the offer", func() bool { return strings.Contains(h.CLI("campaign", "rows", "board-2"), "offered") })

	// The topic of the webhook stays empty, so no later version calls the receiver's address.
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	h.CLI("topic", "create", "quiet")
	h.CLI("topic", "create", "settings-to-apply")
	h.CLI("sink", "apply", "chat", "--topic", "quiet", "--webhook", receiver.URL+"/hook?code=canary")
	h.CLI("sink", "apply", "archive", "--topic", "quiet", "--files", "history")
	h.CLI("sink", "apply", "cool-down", "--topic", "settings-to-apply", "--action", "twin", "--allow-writers")
	setFanBySink(t, h, "fleet-1")
	h.CLI("twin", "patch", "fleet-1", `{"properties":{"desired":{"fan":"by hand"}}}`)
}

// setFanBySink writes a row for the sink cool-down, and waits until the sink has changed the twin.
func setFanBySink(t *testing.T, h *cmdtest.KilledHub, id string) {
	t.Helper()
	info, _ := h.At()
	cl, err := kgo.NewClient(kgo.SeedBrokers(info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	row := fmt.Appendf(nil, `{"deviceId":%q,"desired":{"fan":"by sink"}}`, id)
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "settings-to-apply", Value: row}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the sink's change of "+id, func() bool { return strings.Contains(h.CLI("twin", "get", id), "by sink") })
}

// checkReleasedSinkPosition checks that a sink continues behind the row that the release delivered.
func checkReleasedSinkPosition(t *testing.T, h *cmdtest.KilledHub) {
	t.Helper()
	setFanBySink(t, h, "fleet-2")
	if twin := h.CLI("twin", "get", "fleet-1"); !strings.Contains(twin, "by hand") {
		t.Errorf("the sink has repeated an old row: %s", twin)
	}
}

// checkReleasedFeatures looks for the objects that both a data directory and a backup hold.
func checkReleasedFeatures(t *testing.T, h *cmdtest.KilledHub, release string) {
	t.Helper()
	key := regexp.QuoteMeta(cmdtest.MovedKey)
	for command, patterns := range map[string][]string{
		"user list":                            {`analyst +viewer.*site\*`, `deploy +operator`},
		"sink list":                            {`archive .*quiet`, `chat .*quiet`, `cool-down .*settings-to-apply`},
		"enrollment show sn-4711 --json":       {`pump-1`, key},
		"enrollment-group show sensors --json": {`"lab"`, key},
		"update list":                          {`board +2\.0`},
		"campaign list":                        {`board-2 .*board:2\.0`},
		"campaign rows board-2":                {`"fleet-3".*"stage":1,"offerId":`},
		"pipeline list":                        {`paired`, `visits`, `priced`},
		"pipeline reference list priced":       {`prices .* 2 `},
		"device show " + releasedChild:         {`parent +` + releasedGateway},
	} {
		out := h.CLI(strings.Fields(command)...)
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(out) {
				t.Errorf("the output of %q lacks %s:\n%s", command, pattern, out)
			}
		}
	}
	secret, err := os.ReadFile(releasedSecretFile(release))
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{"/topics": http.StatusOK, "/users": http.StatusForbidden} {
		status, answer, _, err := h.Ask("GET", path, nil, "Authorization", "Bearer "+strings.TrimSpace(string(secret)))
		if status != want {
			t.Errorf("the viewer gets %d for %s, want %d: %s %v", status, path, want, answer, err)
		}
	}
}
