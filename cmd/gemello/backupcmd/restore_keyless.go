package backupcmd

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/accounts"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
)

// lostSecret is something that a restore without the hub key cannot bring back.
type lostSecret struct {
	What   string `json:"what"`
	Remedy string `json:"remedy"`
}

// keyReplacement gives a restored hub a new hub key; device/credential/lost_key.go explains how such a hub works. It
// changes only the settings that would otherwise stop a node, or could not be set again.
type keyReplacement struct {
	key  []byte
	lost []lostSecret

	sealer  *credential.Sealer
	changes []settings.Entry
}

func newKeyReplacement() *keyReplacement {
	key := make([]byte, credential.HubKeyBytes)
	rand.Read(key)
	return &keyReplacement{key: key}
}

// apply changes the settings in the restored log, and lists what is lost.
func (k *keyReplacement) apply(ctx context.Context, log *eventlog.Log, hubName string) (err error) {
	k.sealer, err = credential.NewSealer(k.key, rand.Reader)
	if err != nil {
		return err
	}
	stored, err := settings.Open(ctx, log, eventlog.NamesOf(hubName).Settings)
	if err != nil {
		return err
	}

	return stored.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		proof, err := k.sealer.ProveReplacement()
		k.changes, k.lost = []settings.Entry{{Key: settings.KeyReplaced, Value: proof}}, lostByEveryHub()
		if err != nil {
			return nil, err
		}

		for _, key := range slices.Sorted(maps.Keys(values)) {
			if err := k.replace(key, values[key]); err != nil {
				return nil, fmt.Errorf("cannot give the setting %.200q a new hub key: %w", key, err)
			}
		}
		return k.changes, nil
	})
}

func lostByEveryHub() []lostSecret {
	return []lostSecret{
		{"the keys of devices and modules", "each has new keys, which 'gemello connection-string --device ID' prints; or to store the keys that the devices have, run 'gemello device import FILE --update'"},
		{"the keys of shared access policies and of the storage account", "give services the new ones from 'gemello connection-string --policy NAME' and 'gemello connection-string --files'"},
		{"the keys and webhook URLs of individual enrollments", "set them with 'gemello enrollment update ID'; devices with a TPM only need to register again"},
		{"the hub's own CA, its server certificates and the admin token", "the node creates new ones; give devices and clients the new file " + datadir.PkiDir + "/ca.pem"},
		{"the registry passwords of edge deployments", "deploy the modules again with 'gemello edge deploy ID -f FILE'"},
	}
}

// replace handles one setting.
func (k *keyReplacement) replace(key string, value []byte) (err error) {
	kind, name, hasName := strings.Cut(key, "/")
	if hasName {
		kind += "/"
	}

	switch kind {
	case settings.ServerCA, settings.AdminToken, settings.FilesKey, settings.SignIns, settings.BlobJobs:
		k.set(key, nil) // a node makes each anew when it is missing
	case "device-ca":
		k.set(key, nil)
		k.note("the CA for devices, whose certificates stay valid until they expire", "run", shellword.Gemello("ca", "create"))
	case users.SettingPrefix:
		value, err = accounts.Reseal(k.sealer, value)
		k.set(key, value)
		k.note("the secret of the user "+name, "run", shellword.Gemello("user", "rotate", name))
	case "mqtt-login/":
		err = k.forgetPassword(key, name, value)
	case settings.Sink:
		k.note("the options and secrets of the sink "+name+", which keeps its position", "give them all to", shellword.Gemello("sink", "apply", name))
	case "enrollment-group/":
		k.note("any keys and webhook URL of the enrollment group "+name, "give them to", shellword.Gemello("enrollment-group", "update", name))
	case "linked-hub/", "schema-registry/", routing.Setting:
		k.noteCredentials(value)
	}
	return err
}

func (k *keyReplacement) set(key string, value []byte) {
	k.changes = append(k.changes, settings.Entry{Key: key, Value: value})
}

func (k *keyReplacement) note(what, how string, command shellword.Command) {
	k.lost = append(k.lost, lostSecret{What: what, Remedy: fmt.Sprintf("%s %s", how, command)})
}

// forgetPassword removes all traces of a shared login's password. Importing the same password again would otherwise
// count as no change.
func (k *keyReplacement) forgetPassword(key, name string, value []byte) error {
	var login map[string]json.RawMessage
	if err := json.Unmarshal(value, &login); err != nil || login["sealedHash"] == nil {
		return err
	}
	for _, member := range []string{"sealedHash", "imported", "origin"} {
		delete(login, member)
	}

	value, err := json.Marshal(login)
	k.set(key, value)
	k.note("the password of the shared login "+name, "import it again, or give it to", shellword.Gemello("mqtt", "logins", "set", name))
	return err
}

// noteCredentials lists the credentials for other servers in the setting of a linked hub, a schema registry or the routes.
func (k *keyReplacement) noteCredentials(value []byte) {
	var s struct {
		Name, URL   string
		Key, Sealed []byte
		Webhooks    []devices.Webhook
	}
	_ = json.Unmarshal(value, &s) // the settings of schemas have other members

	if s.Key != nil {
		k.note("the key of the linked hub "+s.Name, "give its --connection-string to", shellword.Gemello("linked-hub", "update", s.Name))
	}
	if s.Sealed != nil {
		k.note("the credentials of the schema registry "+s.URL, "give them to", shellword.Gemello("schema-registry", "apply", s.URL))
	}
	for _, w := range s.Webhooks {
		k.note("the URL and authorization of the webhook "+w.Name, "unless your configuration has them, run", shellword.Gemello("route", "apply", "-f", "FILE"))
	}
}

// secrets returns what is lost. k may be nil.
func (k *keyReplacement) secrets() []lostSecret {
	if k == nil {
		return nil
	}
	return k.lost
}

// text says what the owner of a hub in a directory must do, or is empty if k is nil.
func (k *keyReplacement) text(dir string) string {
	if k == nil {
		return ""
	}

	var text strings.Builder
	text.WriteString("without the hub key, nothing proves that the backup is genuine, and these secrets must be created again:\n")
	for _, s := range k.lost {
		fmt.Fprintf(&text, "  %s: %s\n", printable.Text(s.What), s.Remedy)
	}
	fmt.Fprintf(&text, "the new hub key is %s; keep a copy elsewhere, and if your configuration has secrets.key_file, let it name the new key\n", filepath.Join(dir, datadir.HubKeyFile))
	return text.String()
}
