//go:build linux

package deploy

import (
	"encoding/base64"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const chart = "../../deploy/helm/gemello"

// helm runs "helm lint" or "helm template" on the chart, with values in YAML.
func helm(t *testing.T, values string, args ...string) (string, error) {
	need(t, "helm")
	file := filepath.Join(t.TempDir(), "values.yaml")
	writeFile(t, file, values, 0o600)
	return try(t, append(append([]string{"helm"}, args...), chart, "--namespace", "iot", "--values", file)...)
}

// render lints the chart and returns its objects for a release named gemello.
func render(t *testing.T, values string, flags ...string) manifest {
	t.Helper()
	_, err := helm(t, values, append([]string{"lint", "--strict"}, flags...)...)
	check(t, err)
	text, err := helm(t, values, append([]string{"template", "gemello"}, flags...)...)
	check(t, err)
	return parseManifest(t, text)
}

func TestChartExplainsBadValues(t *testing.T) {
	for values, want := range map[string]string{
		`replicaCount: 3`:                                      "set kafka.brokers",
		`replicas: 3`:                                          "replicas",
		`hostnames: []`:                                        "hostnames",
		`hostnames: ["hub:443"]`:                               "hostnames",
		`kafka: {brokers: [kafka]}`:                            "brokers",
		`kafka: {replication: 1, minInsync: 2}`:                "lower kafka.minInsync",
		`kafka: {sasl: {password: hunter2}}`:                   "set kafka.sasl.mechanism",
		`kafka: {tls: {caSecret: ca}}`:                         "set kafka.tls.enabled",
		`hubKey: {value: hunter2}`:                             "hubKey.value is not 32 bytes",
		`config: {listeners: {metrics: ""}}`:                   "config.listeners.metrics cannot be set",
		`config: {log: {kafka: ["kafka:9092"]}}`:               "use kafka.brokers",
		`files: {account: {url: "https://a.test"}}`:            "requires an access key",
		`prometheusRule: {rules: alerts.yml}`:                  "not a Prometheus rule file",
		`embeddedLog: {users: a, existingSecret: b}`:           "embeddedLog.users and embeddedLog.existingSecret are both set",
		`{embeddedLog: {users: a}, kafka: {brokers: ["k:1"]}}`: "embeddedLog has no effect",
	} {
		_, err := helm(t, values, "template", "gemello")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: want an error with %q and without the secret, got %v", values, want, err)
		}
	}
}

func TestChartProtectsTheHubKey(t *testing.T) {
	generated := render(t, "").get(t, "Secret", "gemello-key")
	if !generated.Immutable || generated.Metadata.Annotations["helm.sh/resource-policy"] != "keep" {
		t.Errorf("an upgrade or an uninstall could destroy the key: %+v", generated.Metadata)
	}
	key := strings.Repeat("ab", 32)
	given := render(t, "hubKey: {value: "+key+"}").get(t, "Secret", "gemello-key")
	if got := given.Data["hub.key"]; got != base64.StdEncoding.EncodeToString([]byte(key)) {
		t.Errorf("the Secret contains %s instead of hubKey.value", got)
	}
	if secrets := render(t, "hubKey: {existingSecret: own}").all("Secret"); len(secrets) > 0 {
		t.Errorf("the chart creates the Secret %s, although hubKey.existingSecret is set", secrets[0].Metadata.Name)
	}
}

func TestChartRestartsPodsOnlyWhenTheirSettingsChange(t *testing.T) {
	checksum := func(values string) string {
		return render(t, values).get(t, "StatefulSet", "").Spec.Template.Metadata.Annotations["checksum/config"]
	}
	const values = "embeddedLog: {users: 'a:b read:*'}\n"
	before := checksum(values)
	for changed, restarts := range map[string]bool{
		values + "service: {type: ClusterIP}":        false,
		values + "config: {logging: {level: debug}}": true,
		"embeddedLog: {users: 'a:c read:*'}":         true,
	} {
		if got := checksum(changed) != before; got != restarts {
			t.Errorf("%s: the pods restart: %t, want %t", changed, got, restarts)
		}
	}
}

func TestChartLimitsOnlyTheHistoryOfASingleNode(t *testing.T) {
	for values, want := range map[string]string{
		``:                                     "5GiB",
		`config: {history: {max_bytes: 1GiB}}`: "1GiB",
		`kafka: {brokers: ["kafka:9092"]}`:     "",
	} {
		var got struct{ History map[string]string }
		check(t, yaml.Unmarshal([]byte(render(t, values).get(t, "ConfigMap", "").Data["gemello.yaml"]), &got))
		if got.History["max_bytes"] != want || want == "" && got.History != nil {
			t.Errorf("%s: the key history is %v, want the limit %q", values, got.History, want)
		}
	}
}

func TestChartInstallsTheAlertRules(t *testing.T) {
	const file = "../../deploy/prometheus/alerts.yml"
	rule := render(t, "", "--set-file", "prometheusRule.rules="+file).get(t, "PrometheusRule", "")
	var want struct{ Groups []any }
	check(t, yaml.Unmarshal([]byte(readFile(t, file)), &want))
	if !reflect.DeepEqual(rule.Spec.Groups, want.Groups) {
		t.Errorf("the PrometheusRule differs from %s: %v", file, rule.Spec.Groups)
	}
}
