package released_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
)

// releasedPlant is the part of the data that releases have since b9b78e02.
//
// The devices fleet-1 to fleet-3 publish temperatures through the MQTT broker. Each message is
// retained, waits in a session, raises an alarm and goes into the history, which a dashboard reads.
// The user maria is limited to fleet-1 and fleet-2. Two further devices have certificates.
//
// The exported fields are the values that the release chose. They are stored in COMMIT.json.
type releasedPlant struct {
	*cmdtest.KilledHub `json:"-"`
	release            string
	restored           bool // the hub comes from the backup

	Secret       string            // of maria
	CA           string            // PEM
	Certificates map[string]string // PEM with the chain and the key, by device
	Alarms       []alarm.Alarm
}

func hasPlant(release string) bool { return hasFeatures(release) && release != "8f530b4f" }

// releasedFlags returns the flags of a node that runs on the data of a release. Nothing may expire,
// however old the data is.
func releasedFlags(release string) []string {
	if !hasPlant(release) {
		return nil
	}
	return []string{"--mqtt.broker", "--mqtt.retention", "36500d", "--history.keep", "36500d", "--files.keep_free", "1MiB"}
}

func releasedPlantFile(release string) string {
	return filepath.Join("..", "testdata", "released", release+".json")
}

// releasedDashboard has the form in which the hub exports a dashboard.
const releasedDashboard = `name: plant
title: Plant
range: 6h
variables: []
panels:
  - title: Hottest
    kind: number
    width: 4
    height: 2
    devices: |
      SELECT MAX(latest.temperature) AS hottest FROM devices
    unit: C
`

// writeReleasedPlant adds the plant to a hub that has the devices and the topic readings.
func writeReleasedPlant(t *testing.T, h *cmdtest.KilledHub, release string) *releasedPlant {
	t.Helper()
	p := &releasedPlant{KilledHub: h}
	p.Secret = strings.TrimSpace(h.CLI("user", "create", "maria", "--role", "operator", "--devices", "tags.colour = 'red'"))
	h.CLI("dashboard", "apply", configtest.File(t, "plant.yaml", releasedDashboard))
	p.writeCertificates()
	p.writeSessions()
	p.writeAlarms()
	p.writeHistory()
	if err := os.WriteFile(releasedPlantFile(release), append(catest.Must(json.MarshalIndent(p, "", "  ")), '\n'), 0o600); err != nil {
		t.Fatal(err)
	}
	return p
}

// writeAfterBackup sends a message that is in neither the backup nor a file of the history.
func (p *releasedPlant) writeAfterBackup() { p.report("fleet-1", 34) }

func openReleasedPlant(t *testing.T, h *cmdtest.KilledHub, release string) *releasedPlant {
	t.Helper()
	p := &releasedPlant{KilledHub: h, release: release}
	if err := json.Unmarshal(catest.Must(os.ReadFile(releasedPlantFile(release))), p); err != nil {
		t.Fatal(err)
	}
	return p
}

// checkStored looks for everything, and leaves the alarms, sessions and messages as they are.
func (p *releasedPlant) checkStored() {
	p.checkAlarms()
	p.checkHistory()
	p.checkRetained()
	p.checkCertificates()
	p.checkLimitedUser()
	p.checkDashboard()
}

// checkContinues resumes the sessions and clears the alarms, so it works only once on a directory.
func (p *releasedPlant) checkContinues() {
	p.checkSessionsResume()
	p.checkAlarmsClear()
	p.checkHistoryGrows()
	p.checkCAIssues()
}

// either returns the value to expect in a data directory, or the value to expect after a restore.
func (p *releasedPlant) either(kept, restored string) string {
	if p.restored {
		return restored
	}
	return kept
}

// want compares a value in its printed form.
func (p *releasedPlant) want(what string, got any, want string) {
	p.T.Helper()
	if fmt.Sprint(got) != want {
		p.T.Errorf("%s:\n got %v\nwant %s", what, got, want)
	}
}

func (p *releasedPlant) asMaria() []string { return []string{"Authorization", "Bearer " + p.Secret} }

func (p *releasedPlant) checkLimitedUser() {
	var devices []struct{ DeviceID string }
	p.Must("POST", "/query", map[string]string{"query": "SELECT deviceId FROM devices"}, &devices, p.asMaria()...)
	p.want("maria's devices", sortedTexts(devices), "[{fleet-1} {fleet-2}]")
	var list struct{ Alarms []struct{ Key string } }
	p.Must("GET", "/alarms", nil, &list, p.asMaria()...)
	p.want("maria's alarms", sortedTexts(list.Alarms), "[{fleet-1} {fleet-2}]")
	p.want("maria's history", p.temperatures(p.asMaria()...), p.either("[{fleet-1 31} {fleet-1 34} {fleet-2 32}]", "[{fleet-1 31} {fleet-2 32}]"))
	p.want("maria's retained messages", p.retained(p.asMaria()...),
		`[{tele/fleet-1/SENSOR {"temperature":`+p.either("34", "31")+`}} {tele/fleet-2/SENSOR {"temperature":32}}]`)
	for path, want := range map[string]int{"/twins/fleet-1": http.StatusOK, "/twins/fleet-3": http.StatusNotFound, "/pipelines": http.StatusForbidden} {
		if status, answer, _, err := p.Ask("GET", path, nil, p.asMaria()...); status != want {
			p.T.Errorf("maria gets %d for %s, want %d: %s %v", status, path, want, answer, err)
		}
	}
}

// checkDashboard also checks the latest values, which the panel reads.
func (p *releasedPlant) checkDashboard() {
	p.want("the dashboard", p.CLI("dashboard", "export", "plant"), releasedDashboard)
	var data struct {
		RefreshMs int
		Panels    []struct {
			Result struct{ Rows []map[string]any }
		}
	}
	hubtest.Eventually(p.T, "the result of the panel", func() bool {
		p.Must("POST", "/dashboards/plant/data", struct{}{}, &data)
		return data.RefreshMs > 0
	})
	for _, panel := range data.Panels {
		for _, row := range panel.Result.Rows {
			delete(row, "$present") // the state of the latest values, which no release had
		}
	}
	p.want("the panel", data.Panels, "[{{[map[hottest:"+p.either("34", "33")+"]]}}]")
}

// sortedTexts returns the printed forms of the values in ascending order.
func sortedTexts[T any](values []T) (texts []string) {
	for _, v := range values {
		texts = append(texts, fmt.Sprint(v))
	}
	slices.Sort(texts)
	return texts
}
