package migration

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/windows/reasons"
)

const counter = "SELECT INCREASE(v) AS used INTO used FROM s GROUP BY deviceId, TumblingWindow(month, 1, 'America/Vancouver') HOLD Duration(day, 1)"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// releasedHub returns a hub of release 0.7 with some further settings. An entry without a value deletes a setting.
func releasedHub(t *testing.T, more ...settings.Entry) *Hub {
	t.Helper()
	log, _ := logtest.Start(t, logtest.Options{})
	check(t, log.EnsureTopics(t.Context(), eventlog.HubTopics("hub", 2, eventlog.HubTopicOptions{})...))
	s, err := settings.Open(t.Context(), log, "hub.settings")
	check(t, err)

	entries := []settings.Entry{{Key: rulesSetting, Value: []byte(`{"version":7,"kept":3}`)}, settings.IDScopeEntry("0ne00000000")}
	for _, gate := range settings.ReleasedGateKeys() {
		entries = append(entries, settings.GateEntry(gate))
	}
	check(t, s.Put(t.Context(), append(entries, more...)...))

	now := func() time.Time { return time.Date(2027, time.January, 9, 0, 0, 0, 0, time.UTC) }
	return &Hub{Name: "hub", Partitions: 2, Log: log, Settings: s, Now: now, Logger: slog.New(slog.DiscardHandler)}
}

// stored returns a pipeline as a release has stored it. With version 0, the definition names no version.
func stored(version rules, name, query string) settings.Entry {
	return settings.Entry{Key: settings.Pipeline + name, Value: fmt.Appendf(nil, `{"name":%q,"query":%q,"early":3000000000,"rules":%d}`, name, query, version)}
}

func allSettings(h *Hub) map[string]string {
	values, _ := h.Settings.WithPrefix("")
	texts := map[string]string{}
	for key, value := range values {
		texts[key] = string(value)
	}
	return texts
}

func TestAMigrationThatEndsAtAnyStepHasTheSameOutcome(t *testing.T) {
	t.Parallel()
	pipelines := []settings.Entry{stored(6, "used", counter), stored(0, "filter", "SELECT System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t")}
	whole := releasedHub(t, pipelines...)
	check(t, whole.Migrate(t.Context()))

	var causes []reasons.Code
	for _, n := range settings.ParseStamps(whole.Settings.Get(settings.PipelineStamps + "used")).Notes {
		causes = append(causes, n.Cause)
	}
	if got := fmt.Sprint(causes); got != "[meaning-corrected zone-changed]" || len(whole.Settings.Course("filter").Gaps) != 1 {
		t.Errorf("the counter has the notes %s, and the filter has the course %+v", got, whole.Settings.Course("filter"))
	}

	errKilled := errors.New("killed")
	h := releasedHub(t, pipelines...)
	for i := range steps() {
		all := steps()
		prepare := all[i].prepare
		all[i].prepare = func(ctx context.Context, h *Hub) (change, error) {
			_, err := prepare(ctx, h)
			return nil, errors.Join(err, errKilled)
		}

		if err := h.run(t.Context(), all); !errors.Is(err, errKilled) || !IsPending(h.Settings) {
			t.Fatalf("step %d ends with %v", i+1, err)
		}
	}

	check(t, h.Migrate(t.Context()))
	check(t, h.Migrate(t.Context()))
	if got, want := allSettings(h), allSettings(whole); !maps.Equal(got, want) || IsPending(h.Settings) {
		t.Errorf("the settings are\n%v\nwant\n%v", got, want)
	}
}

// commitAllTheTime stands for the nodes of a cluster that runs.
func commitAllTheTime(t *testing.T, log *eventlog.Log) {
	appender, err := log.NewAppender(eventlog.AppenderOptions{})
	check(t, err)

	done := make(chan struct{})
	t.Cleanup(func() {
		<-done
		appender.Close()
	})
	go func() {
		defer close(done)
		for pause.For(t.Context(), 20*time.Millisecond) {
			appender.Append(t.Context(), &eventlog.Record{Topic: "hub.checkpoints", Key: []byte("hub.d.0"), Value: []byte{1}}, func(*eventlog.Record, error) {})
		}
	}()
}

func TestWhichClustersMayRoll(t *testing.T) {
	t.Parallel()
	editing := settings.Entry{Key: settings.PipelineCourse + "used", Value: fmt.Appendf(nil, `{"version":1,"previous":[{"definition":{"name":"used","query":%q,"rules":6}}]}`, counter)}

	for name, c := range map[string]struct {
		more []settings.Entry
		want string
	}{
		"the newest rules":     {[]settings.Entry{stored(7, "used", counter)}, ""},
		"older rules":          {[]settings.Entry{stored(6, "used", counter), stored(0, "all", "SELECT * FROM s"), stored(7, "new", counter)}, "below 7: all, used;"},
		"an unfinished switch": {[]settings.Entry{stored(7, "used", counter), editing}, "below 7: used;"},
		"a closed gate":        {[]settings.Entry{{Key: "corrections-ready"}}, "upgrade all nodes to 0.7"},
		"another plan":         {[]settings.Entry{stored(7, "tags", "SELECT a.[$tags].site AS site FROM devices a")}, "name of a source: tags;"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := releasedHub(t, c.more...)
			commitAllTheTime(t, h.Log)
			before := h.Settings.Version()

			alone, err := h.CheckRoll(t.Context())
			if alone || (err == nil) != (c.want == "") || h.Settings.Version() != before {
				t.Fatalf("got %v, %v", alone, err)
			}
			for _, part := range []string{c.want, "stop all nodes", "Helm"} {
				if err != nil && (!errors.Is(err, ErrCannotRoll) || !strings.Contains(err.Error(), part)) {
					t.Errorf("the refusal lacks %q: %v", part, err)
				}
			}
		})
	}
}

func TestAClusterThatHasStoppedIsMigratedByItsFirstNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()

	h := releasedHub(t, stored(6, "used", counter))
	if alone, err := h.CheckRoll(t.Context()); !alone || err != nil {
		t.Errorf("got %v, %v", alone, err)
	}
}

func TestATypeWhoseZoneHasChangedNeedsAReread(t *testing.T) {
	t.Parallel()
	inZone := func(name, zone string) settings.Entry {
		return settings.Entry{Key: settings.DeviceType + name, Value: fmt.Appendf(nil, `{"version":1,"drivers":[{},{"zone":%q}]}`, zone)}
	}
	job := settings.Entry{Key: settings.TypeReread + "coast", Value: []byte(`{"version":1,"job":{"id":"a"}}`)}
	h := releasedHub(t, inZone("coast", "America/Vancouver"), inZone("city", "Europe/Rome"), job)
	check(t, h.Migrate(t.Context()))

	const want = `{"job":{"id":"a"},"stale":{"any":true,"arrived":{"from":1793523600000,"to":1799452800001},"devices":[],"unsure":true},"version":1}`
	if got := string(h.Settings.Get(job.Key)); got != want || h.Settings.Has(settings.TypeReread+"city") {
		t.Errorf("the rereads of the type are %s", got)
	}
}

func TestAStepDoesNotOverwriteAPipelineThatHasChangedMeanwhile(t *testing.T) {
	t.Parallel()
	h := releasedHub(t, stored(6, "used", counter))
	changed, err := correctMeanings(t.Context(), h)
	check(t, err)

	check(t, h.Settings.Put(t.Context(), stored(7, "used", "SELECT v INTO used FROM s")))
	if err := h.Settings.Transact(t.Context(), changed); err == nil {
		t.Error("the step has stored the course of the earlier definition")
	}

	check(t, h.Migrate(t.Context()))
}
