package kinds

import (
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/features/sensors/store"
)

func loadFlatFile(name, text string) *folder.Folder {
	return folder.Load(folder.Options{
		FS: fstest.MapFS{name: {Data: []byte(text)}}, Kinds: All(), AllowUnset: true, LookupEnv: func(string) (string, bool) { return "", false },
	})
}

func TestFlatFilesAreDescribedAsTheyAreWritten(t *testing.T) {
	for name, text := range map[string]string{
		"topics/a.yaml":             "name: a\npartitions: 3\nretention: forever\nsize: 1GiB\nhistory: 30d\ntie: site=tags.site\n",
		"topics/b.yaml":             "name: b\ncompacted: true\n",
		"routes/a.yaml":             "name: A\nsource: TwinChangeEvents\ncondition: \"\\n\\ta = 1 \\r\\n\"\nendpoints: [events]\nenabled: false\n",
		"routes/enrichments/a.yaml": "key: a\nvalue: \"null\"\nendpoints: ['webhook:a']\n",
		"routes/webhooks/a.yaml":    "name: a\nurl: ${WEBHOOK_A_URL}\nauthorization: ${WEBHOOK_A_AUTHORIZATION}\n",
		"routes/settings/a.yaml":    "fallback: off\nsystem_events: on\ntwin_activity: on\n",
		"mqtt/a.yaml":               "devices: '*'\npublish: ['a,b/{id}']\nsubscribe: ['#']\n",
		"mqtt/b.yaml":               "login: l\npublish: [a/+]\nexcept: [a/b]\n",
		"mqtt/sensors/b.yaml":       "name: b\nvia: login/*\ntemplate: t/{deviceId}\n",
		"mqtt/sensors/a.yaml":       "name: a\nvia: g\ntemplate: t/#\nignore: [t/x]\nname_from: id\neach: all\nprefix: p-\ncreate: 5\ntags:\n  place:\n    floor: 2\n",
	} {
		if f := loadFlatFile(name, text); len(f.Items) != 1 {
			t.Errorf("%s: %v", name, f.Errors)
		} else if f.Items[0].YAML != text {
			t.Errorf("%s is described as\n%s", name, f.Items[0].YAML)
		}
	}
}

func TestFlatFilesHaveEverySetting(t *testing.T) {
	for _, c := range []struct {
		definition any
		fields     int
	}{{topicapi.Settings{}, 6}, {devices.Routing{}, 6}, {devices.Route{}, 5}, {devices.Webhook{}, 4}, {rules.Rule{}, 4}, {rules.Subject{}, 4}, {store.Rule{}, 9}} {
		if reflect.TypeOf(c.definition).NumField() != c.fields {
			t.Errorf("%T has a new field; add it to the kind's file and to the test above", c.definition)
		}
	}
}

func TestAMistakeInAFlatFileHasItsLine(t *testing.T) {
	for _, c := range [][2]string{
		{"topics/a.yaml", "partitions: 2\nretention: soon"},
		{"topics/a.yaml", "name: a\npartitions: 4294967297"},
		{"topics/a.yaml", "name: a\nretension: 1d"},
		{"routes/a.yaml", "endpoints: events\ncondition: a >"},
		{"routes/a.yaml", "name: a\nendpoints: [queue]"},
		{"routes/webhooks/a.yaml", "url: https://example.org\nauthorization_file: ../../../key"},
		{"routes/settings/a.yaml", "fallback: on\nsystem_events: maybe"},
		{"mqtt/a.yaml", "device: d\npublish: ['a/#/b']"},
		{"mqtt/sensors/a.yaml", "via: g\ntags: site"},
	} {
		if f := loadFlatFile(c[0], c[1]); len(f.Errors) != 1 || !strings.Contains(f.Errors[0].Error(), "a.yaml:2:") {
			t.Errorf("%q: %v", c[1], f.Errors)
		}
	}
}
