package topiccmd_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestAFolderManagesTopicsRoutesAndMQTTRules(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n, dir := cmdtest.StartNode(t, t.TempDir(), "--log.partitions", "2"), t.TempDir()
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name+".yaml")
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	want := func(command string, code int, pattern string) {
		t.Helper()
		got, stdout, stderr := n.Run(t, "", strings.Fields(strings.ReplaceAll(command, "DIR", dir))...)
		if got != code || !regexp.MustCompile("(?s)"+pattern).MatchString(stdout+stderr) {
			t.Errorf("%s: exit code %d\n%s%swant %d and %s", command, got, stdout, stderr, code, pattern)
		}
	}
	write("hub", "name: site")
	write("topics/hot", "{retention: 30d, history: 60d}")
	write("topics/thirds", "{partitions: 3, size: 1GiB}")
	write("topics/prices", "compacted: true")
	write("routes/hot", `{name: Hot, condition: "\n\ta = 1 \r\n", endpoints: ["topic:hot", "webhook:erp"]}`)
	write("routes/webhooks/erp", "url: https://erp.invalid")
	write("routes/enrichments/site", "{value: '007', endpoints: events}")
	write("routes/settings/routing", "fallback: off")
	write("mqtt/gateway", "{device: z2m, publish: 'z/#'}")
	write("mqtt/sensors/zigbee", "{via: z2m, template: 'z/{deviceId}', tags: {since: 2024-01-31, place: {floor: 2}}}")
	want("apply DIR", 1, "gateway.yaml:1: .*create it first.*zigbee.yaml:1: .*create the device first")
	want("topic show hot", 1, "does not exist")
	want("device create z2m", 0, "")
	want("apply DIR", 0, "9 created")
	want("diff DIR", 0, "^$")
	want("topic show hot", 0, "partitions +2.*folder site")
	want("topic show prices", 0, "partitions +1")
	want("export DIR --force", 0, "exported 9 resources")
	want("diff DIR", 0, "^$")
	want("route apply -f DIR/routes/hot.yaml --dry-run", 0, "route hot would be unchanged")
	want("topic set hot --retention 1d --dry-run", 0, "retention: 30d -> 1d.*loss: ")
	want("topic delete hot --force --dry-run", 0, "would be deleted.*route hot writes")
	want("route fallback on --dry-run", 0, `fallback: off -> \(default\)`)
	want("mqtt revoke --device z2m --dry-run", 0, "would be deleted")
	want("mqtt sensors delete zigbee --dry-run", 0, "would be deleted")
	want("diff DIR", 0, "^$")

	write("topics/prices", "name: prices")
	write("topics/thirds", "partitions: 2")
	want("diff DIR", 1, "is compacted.*partitions cannot be removed")
	write("topics/prices", "compacted: true")
	write("topics/thirds", "partitions: 4")
	write("topics/hot", "name: hot")
	write("routes/hot", `{name: HOT, endpoints: ["topic:hot", "webhook:erp"]}`)
	write("routes/settings/routing", "fallback: on")
	want("apply DIR --prune", 1, "shorter retention.*history.*--allow-loss topic/hot")
	want("apply DIR --prune --allow-loss topic/hot", 0, "keys move.*name: Hot -> HOT")
	want("diff DIR", 0, "^$")

	want("device delete z2m", 0, "")
	want("device create z2m", 0, "")
	want("diff DIR", 3, "MQTT rule .* created again.*sensor rule zigbee .* created again")

	want("topic set hot --history 2d", 0, "belongs to the folder site")
	for _, name := range []string{"routes", "mqtt", "topics/hot.yaml"} {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	want("apply DIR --prune --allow-loss topic/hot", 0, "6 deleted, 2 unchanged")
	want("topic show hot", 1, "does not exist")
}
