package schemastore

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/schemas"
	"github.com/gemello/gemello/persistence/schemas/schemastest"
	"github.com/gemello/gemello/sinks/webhook"
)

const schema = `{"type":"record","name":"R","fields":[]}`

// lagRounds is how many rounds wait for a replica.
const lagRounds = int(schemas.MaxLag / retryAfter)

type rig struct {
	*Registries
	registry *schemastest.Registry
	paused   atomic.Int64 // the clock moves only by pauses
}

func newRig(t *testing.T) *rig {
	t.Helper()
	t.Parallel()
	log, _ := logtest.Start(t, logtest.Options{})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "settings", Partitions: 1}, eventlog.TopicSpec{Name: "in", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	s, err := settings.Open(t.Context(), log, "settings")
	reader, err2 := log.NewReader(eventlog.ReaderOptions{})
	sealer, err3 := credential.NewSealer(make([]byte, 32), rand.Reader)
	if err := errors.Join(err, err2, err3); err != nil {
		t.Fatal(err)
	}
	s.Audit = func(context.Context, ...device.SettingChange) error { return nil }
	followed := make(chan error)
	go func() { followed <- s.Follow(t.Context(), reader) }()
	r := &rig{registry: schemastest.Start(t)}
	r.Registries = New(t.Context(), Options{
		Settings: s, Log: log, Sealer: sealer, Network: webhook.Network{Private: true},
		Now:   func() time.Time { return time.Unix(1e9, r.paused.Load()) },
		Pause: func(_ context.Context, d time.Duration) bool { return r.paused.Add(int64(d)) > 0 },
	})
	t.Cleanup(func() {
		r.Close()
		if err := <-followed; err != nil {
			t.Error(err)
		}
		reader.Close()
	})
	if _, err := r.Introduce(t.Context(), r.registry.URL+"/", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	return r
}

// read appends a record for each ID from an offset on, and returns how many of their schemas are found.
func (r *rig) read(t *testing.T, offset int64, ids ...uint32) (found int) {
	t.Helper()
	values := make([]string, len(ids))
	for i, id := range ids {
		values[i] = string(binary.BigEndian.AppendUint32([]byte{0}, id))
	}
	logtest.Commit(t, r.o.Log, "in", offset, values...)
	reader := r.NewReader(Source{Registry: r.registry.URL, Topic: "in"})
	for i, id := range ids {
		s, known := reader.Find(id, offset+int64(i))
		for rounds := 0; !known; rounds++ {
			if <-reader.Await(id, offset+int64(i)); rounds == 3+lagRounds {
				t.Fatalf("no answer for the schema %d: %s", id, reader.Problem())
			}
			s, known = reader.Find(id, offset+int64(i))
		}
		if s != nil {
			found++
		}
	}
	return found
}

func TestAFloodOfUnknownSchemasIsPaced(t *testing.T) {
	r := newRig(t)
	r.registry.Add(1, "s", schema)
	var ids []uint32
	for i := range uint32(5 * perRound) {
		ids = append(ids, 1000+i, 1000, 1)
	}
	found, requests := r.read(t, 0, ids...), r.registry.Requests.Load()
	if paused := time.Duration(r.paused.Load()); found != 5*perRound || requests != int64((5+lagRounds)*perRound) || paused != schemas.MaxLag+4*roundTime {
		t.Errorf("%d schemas were found with %d requests in %s", found, requests, paused)
	}
	if n := len(r.view.Get().find(r.registry.URL).verdicts); n != 5 {
		t.Errorf("the settings have %d verdicts, want one for each round", n)
	}
}

func TestALaggingReplicaCostsNoRecord(t *testing.T) {
	r := newRig(t)
	r.o.Pause = func(_ context.Context, d time.Duration) bool {
		if time.Duration(r.paused.Add(int64(d))) == schemas.MaxLag {
			r.registry.Add(1, "s", schema)
		}
		return true
	}
	if found := r.read(t, 0, 1, 2, 1); found != 2 {
		t.Errorf("%d records have a schema, want 2", found)
	}
	r.read(t, 4, 2)
	if paused := time.Duration(r.paused.Load()); paused != schemas.MaxLag+roundTime {
		t.Errorf("the reader has paused for %s, but an ID with a verdict needs no second wait", paused)
	}
}

func TestAProblemEndsWhenAnotherReaderGetsTheSchema(t *testing.T) {
	r := newRig(t)
	r.registry.Add(1, "s", schema)
	r.registry.Status.Store(http.StatusBadGateway)
	reader := r.NewReader(Source{Registry: r.registry.URL, Topic: "in"})
	reader.Find(1, 0)
	if <-reader.Await(1, 0); !strings.Contains(reader.Problem(), "502") {
		t.Errorf("the problem is %q", reader.Problem())
	}
	r.registry.Status.Store(0)
	r.read(t, 0, 1)
	if s, _ := reader.Find(1, 0); s == nil || reader.Problem() != "" {
		t.Errorf("the reader has the schema %v and the problem %q", s, reader.Problem())
	}
}

func TestTheStoredFormat(t *testing.T) {
	r := newRig(t)
	r.registry.Add(1, "s", schema)
	r.read(t, 0, 1, 2)
	r.read(t, 3, 2) // its verdict replaces the first one
	values, _ := r.o.Settings.WithPrefix(keyPrefix)
	want := map[string]string{
		`^schema-registry/[0-9a-f]{16}$`:                      `^{"version":1,"url":"http://127.0.0.1:\d+","authentication":"none","sealed":"[^"]+"}$`,
		`^schema-registry/[0-9a-f]{16}/schema/1$`:             `^{"version":1,"type":"AVRO","text":"{.*}"}$`,
		`^schema-registry/[0-9a-f]{16}/missing/[0-9a-f]{16}$`: `^{"version":1,"topicId":"[0-9a-f]{32}","run":0,"ids":\[2\],"ends":\[5\]}$`,
	}
	for key, value := range values {
		for keyPattern, pattern := range want {
			if regexp.MustCompile(keyPattern).MatchString(key) && regexp.MustCompile(pattern).Match(value) {
				delete(want, keyPattern)
			}
		}
	}
	if len(want) > 0 || len(values) != 3 {
		t.Errorf("the settings are %q", values)
	}
}

func TestARegistryIsCheckedBeforeItIsStored(t *testing.T) {
	r := newRig(t)
	for status, want := range map[int32]string{
		http.StatusUnauthorized: "set the credentials", http.StatusNotFound: "check the registry's URL", http.StatusTemporaryRedirect: "307",
	} {
		r.registry.Status.Store(status)
		if _, err := r.Apply(t.Context(), r.registry.URL, schemas.Credentials{Token: "secret"}, device.Audit{}); !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), want) {
			t.Errorf("the status %d gives %v", status, err)
		}
	}
	r.registry.Status.Store(0)
	if got, err := r.Apply(t.Context(), r.registry.URL, schemas.Credentials{Token: "secret"}, device.Audit{}); err != nil || got.Authentication != "bearer" || r.registry.Authorization.Load() != "Bearer secret" {
		t.Errorf("got %+v and %v", got, err)
	}

	r.o.Network = webhook.Network{}
	asked := r.registry.Requests.Load()
	for _, url := range []string{r.registry.URL, strings.Replace(r.registry.URL, "http://127.0.0.1", "https://localhost", 1)} {
		if _, err := r.Apply(t.Context(), url, schemas.Credentials{}, device.Audit{}); err == nil || !strings.Contains(err.Error(), "private_webhooks") || r.registry.Requests.Load() > asked {
			t.Errorf("the private address %s gives %v", url, err)
		}
	}
}
