package docker

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/internal/allow"
)

// testNetwork is the network of the gateway "hub/gw1".
const testNetwork = "gemello-8824733e"

func TestNetworkOfANewContainer(t *testing.T) {
	for options, want := range map[string]string{
		`{"MacAddress":"02:01"}`: `OWN {"OWN":{"Aliases":["m"],"MacAddress":"02:01"}}`,
		`{"MacAddress":"02:01","HostConfig":{"NetworkMode":"bridge"}}`:                  `bridge {"bridge":{"MacAddress":"02:01"}}`,
		`{"NetworkingConfig":{"EndpointsConfig":{"azure-iot-edge":{"aliases":["a"]}}}}`: `OWN {"OWN":{"Aliases":["a","m"]}}`,
		`{"NetworkingConfig":{"EndpointsConfig":{"host":{}}}}`:                          ` {"host":{}}`,

		`{"NetworkDisabled":true}`:                   ` null`,
		hostConfig(`"NetworkMode":"azure-iot-edge"`): `OWN {"OWN":{"Aliases":["m"]}}`,
		hostConfig(`"NetworkMode":"plant"`):          `plant {"plant":{"Aliases":["m"]}}`,
		hostConfig(`"NetworkMode":"host"`):           `host null`,
		hostConfig(`"NetworkMode":"none"`):           `none null`,
	} {
		e := newMockEngine(t)
		start(t, New(Options{Engine: e.socket, Gateway: "hub/gw1", Allow: allow.List{allow.HostNetwork}}), newSpec("m", options))
		e.with(func() {
			var body object
			must(t, json.Unmarshal([]byte(e.containers["1"].body), &body))
			endpoints, _ := json.Marshal(endpointsOf(body))
			got := strings.ReplaceAll(networkMode(body)+" "+string(endpoints), testNetwork, "OWN")
			if got != want || len(e.connects) > 0 || (e.networkID != "") != strings.Contains(want, "OWN") {
				t.Errorf("%s: got %s, network %q, connects %q", options, got, e.networkID, e.connects)
			}
		})
	}
}

func TestAFailedPullOrConnectIsAWarning(t *testing.T) {
	e := newMockEngine(t)
	d, spec := New(Options{Engine: e.socket, Gateway: "hub/gw1"}), newSpec("m", "{}")
	expect := func(c driver.Instance, cause string) {
		t.Helper()
		if got := c.(driver.Warner).Warning(); !strings.Contains(got, cause) || cause == "" && got != "" {
			t.Errorf("got the warning %q, want %q", got, cause)
		}
	}
	e.with(func() { e.images, e.progress = []string{"filter:2"}, `{"error":"unauthorized"}` })
	must(t, d.Prepare(t.Context(), spec.Module, nil))
	expect(start(t, d, spec), "unauthorized")
	e.with(func() { e.progress = "" })
	must(t, d.Prepare(t.Context(), spec.Module, nil))
	expect(start(t, d, spec), "unauthorized") // a restart keeps the container's image
	spec.Fingerprint = "next"
	expect(start(t, d, spec), "")

	e.with(func() { e.refuseConnect = true })
	adopted, err := d.Recover(t.Context(), []driver.Spec{spec})
	must(t, err)
	expect(adopted["m"], "no free address")
}

// The fingerprints are those that release 8f530b4f gives to these containers.
func TestAnUpgradeConnectsContainersAndReplacesNone(t *testing.T) {
	const loose = `{"cmd":"x","Name":"","hostconfig":{"Devices":null,"portbindings":{"80/tcp":[{"hostport":"80"}]}}}`
	const connect = `connect {"Container":"old","EndpointConfig":{"Aliases":["m"]}}`
	for _, c := range []struct {
		options, fingerprint, networkID string
		want                            []string
	}{
		{loose, "07a3990d4f3c2c6419c8905637db165b", "", []string{connect}},
		{loose, "07a3990d4f3c2c6419c8905637db165b", "new", nil},
		{loose, "07a3990d4f3c2c6419c8905637db165b", "pruned", []string{`disconnect {"Container":"old","Force":true}`, connect}},
		{hostConfig(`"NetworkMode":"bridge"`), "9820cf13d47766ef0af8d4a5f58a42c2", "", nil},
	} {
		for _, state := range []string{"running", "exited"} {
			e := newMockEngine(t)
			old := listed{ID: "old", State: state, Labels: map[string]string{labelGateway: "hub/gw1", labelModule: "m", labelFingerprint: c.fingerprint}}
			if c.networkID != "" {
				old.NetworkSettings.Networks = map[string]struct{ NetworkID string }{testNetwork: {c.networkID}}
			}
			e.with(func() { e.containers["old"] = &mockContainer{listed: old, exited: make(chan struct{})} })
			d, spec := New(Options{Engine: e.socket, Gateway: "hub/gw1"}), newSpec("m", c.options)
			_, err := d.Recover(t.Context(), []driver.Spec{spec})
			must(t, err)
			if state == "exited" {
				start(t, d, spec)
			}
			e.want(t, "old m running")
			e.with(func() {
				if !slices.Equal(e.connects, c.want) || len(e.pulls) > 0 {
					t.Errorf("%s %+v: connects %q, pulls %q", state, c, e.connects, e.pulls)
				}
			})
		}
	}
}
