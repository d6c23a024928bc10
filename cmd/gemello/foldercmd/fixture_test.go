package foldercmd_test

import (
	"bytes"
	"image"
	"image/png"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

const (
	token     = "Bearer t0p-s3cret-t0ken"
	signature = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
)

// everyKind returns a folder with each kind of resource. Each resource has the number 41, or a word that
// [edited] replaces too. The names put readers before their providers.
func everyKind() map[string]string {
	var picture bytes.Buffer
	_ = png.Encode(&picture, image.NewGray(image.Rect(0, 0, 4, 4))) // a buffer does not fail
	return map[string]string{
		"hub.yaml":                     "name: plant\n",
		"topics/orders.yaml":           "retention: 41d\n",
		"types/probe.yaml":             "devices: tags.model = 'probe'\nfields:\n  heat: {type: number, max: 41}\n",
		"pipelines/a-peaks.yaml":       "query: SELECT deviceId, mean INTO peaks FROM means WHERE mean > 41\n",
		"pipelines/means.yaml":         "query_file: means.sql\nearly: 41m\nfunctions: {twice: twice.js}\n",
		"pipelines/means.sql":          "SELECT deviceId, AVG(udf.twice(heat)) AS mean\nINTO means FROM devices\nGROUP BY deviceId, TumblingWindow(minute, 1)\n",
		"pipelines/twice.js":           "function main(x) { return Number(`${x}`) * 2; }\n",
		"pipelines/sites.yaml":         "query: SELECT d.heat, s.site INTO sited FROM devices d JOIN sites s ON d.deviceId = s.id\nreferences: {sites: sites.csv}\n",
		"pipelines/sites.csv":          "id,site\nd1,hall 41\n",
		"sinks/pager.yaml":             "alarms: true\nwebhook: ${SINK_PAGER_WEBHOOK}\nauthorization: ${SINK_PAGER_AUTHORIZATION}\nsecret: ${SINK_PAGER_SECRET}\ntemplate: '{\"n\": 41}'\n",
		"sinks/archive.yaml":           "topic: peaks\nfiles: peaks41\n",
		"alarms/hot.yaml":              "when: heat > 1.41\nnotify: [pager]\n",
		"dashboards/hall.yaml":         "title: Hall 41\ndescription: $${LITERAL}\npanels:\n  - {title: Plan, kind: map, picture: plan, devices: 'SELECT deviceId, tags.position, latest.heat FROM devices'}\n",
		"dashboards/hall/plan.png":     picture.String(),
		"routes/all.yaml":              "condition: level = '41'\nendpoints: ['topic:routed', 'webhook:erp']\n",
		"routes/webhooks/erp.yaml":     "url: ${WEBHOOK_ERP_URL}\nauthorization: ${WEBHOOK_ERP_AUTHORIZATION}\n",
		"routes/enrichments/site.yaml": "value: hall41\nendpoints: ['topic:routed']\n",
		"routes/settings/routing.yaml": "fallback: off\n# twin_activity: on\n",
		"mqtt/lamps.yaml":              "devices: tags.model = 'lamp'\npublish: ['lamps/{id}/#']\n",
		"mqtt/sensors/zigbee.yaml":     "via: gateway\ntemplate: 'zigbee/{deviceId}'\ncreate: 41\n",
	}
}

// edited returns a folder in which each resource that can be edited differs.
func edited(files map[string]string) map[string]string {
	changes := strings.NewReplacer("41", "42", "# twin", "twin", "WEBHOOK_ERP_AUTHORIZATION", "SINK_PAGER_SECRET")
	for name, text := range files {
		if !strings.HasSuffix(name, ".png") {
			files[name] = changes.Replace(text)
		}
	}
	return files
}

func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// hub is a node with the variables of [everyKind].
type hub struct {
	*cmdtest.Node
	t   *testing.T
	env map[string]string
}

func startHub(t *testing.T, flags ...string) *hub {
	t.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), append(flags, "--routing.private_webhooks")...)
	n.Must(t, "device", "create", "gateway")
	return &hub{n, t, map[string]string{
		"GEMELLO_VAR_SINK_PAGER_WEBHOOK": receiver.URL + "/s3cret-path", "GEMELLO_VAR_SINK_PAGER_AUTHORIZATION": token, "GEMELLO_VAR_SINK_PAGER_SECRET": signature,
		"GEMELLO_VAR_WEBHOOK_ERP_URL": receiver.URL + "/s3cret-path", "GEMELLO_VAR_WEBHOOK_ERP_AUTHORIZATION": token,
	}}
}

// want runs a command, checks its exit code, and returns all that it has printed, which must have no secret.
func (h *hub) want(code int, args ...string) string {
	h.t.Helper()
	got, stdout, stderr := cmdtest.Shell{Env: h.env}.Run(h.t, append(args, "--data", h.Data)...)
	if out := stdout + stderr; got != code || strings.Contains(out, "s3cret") || strings.Contains(out, signature) {
		h.t.Fatalf("%v: exit code %d, want %d and no secret:\n%s", args, got, code, out)
	}
	return stdout + stderr
}

func (h *hub) export() map[string]string {
	h.t.Helper()
	dir, files := h.t.TempDir(), map[string]string{}
	h.want(0, "export", dir)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(content)
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return files
}

func wantEqual(t *testing.T, got, want map[string]string) {
	t.Helper()
	for _, files := range []map[string]string{got, want} {
		for name := range files {
			if got[name] != want[name] {
				t.Fatalf("%s is\n%s\nwant\n%s", name, got[name], want[name])
			}
		}
	}
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

func slow(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
}
