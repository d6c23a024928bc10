package hub

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
)

const oneDay = 24 * time.Hour

func TestWhichTopicsGetTheConfiguredRetention(t *testing.T) {
	const all = "device-log journal state events dead-letter late"
	type set map[string]time.Duration // by hand; 0 removes the topic's own value
	for _, tc := range []struct {
		name                string
		created, configured time.Duration
		byHand              set
		change              retentionChange
		alter, stay         string
	}{
		{"nothing has changed", 7 * oneDay, 7 * oneDay, set{"state": time.Hour}, retentionUnknown, "", ""},
		{"a compaction lag set by hand", 7 * oneDay, 7 * oneDay, set{"state": oneDay}, retentionSame, "", "state"},
		{"longer", 7 * oneDay, 30 * oneDay, nil, retentionChanged, all, ""},
		{"shorter", 7 * oneDay, oneDay, nil, retentionChanged, all, ""},
		{"upgrade with a longer value", 7 * oneDay, 30 * oneDay, nil, retentionUnknown, all, ""},
		{"upgrade with a shorter value", 30 * oneDay, 7 * oneDay, nil, retentionUnknown, "state", ""},
		{"restart with an old, shorter value", 30 * oneDay, 7 * oneDay, nil, retentionSame, "state", ""},
		{"restart with an old, longer value", oneDay, 7 * oneDay, nil, retentionSame, "state", ""},
		{"set by hand, longer", 7 * oneDay, oneDay, set{"events": 90 * oneDay, "late": -time.Millisecond}, retentionChanged, "device-log journal state dead-letter", "events late"},
		{"set by hand, shorter", 7 * oneDay, 30 * oneDay, set{"events": oneDay}, retentionUnknown, "device-log journal state dead-letter late", "events"},
		{"most set by hand", 7 * oneDay, oneDay, set{"device-log": 9 * oneDay, "events": 9 * oneDay, "late": 9 * oneDay, "dead-letter": 9 * oneDay},
			retentionChanged, "journal state", "device-log events dead-letter late"},
		{"a log without a compaction lag", 7 * oneDay, 30 * oneDay, set{"state": 0}, retentionUnknown, "device-log journal events dead-letter late", ""},
		{"topics that somebody else created", 9 * oneDay, 30 * oneDay, set{"state": 0, "journal": 9 * oneDay}, retentionChanged, "", "device-log journal events dead-letter late"},
		{"handed back to the hub", 30 * oneDay, 30 * oneDay, set{"events": 0}, retentionSame, "state events", ""},
		{"the log's default is longer", oneDay, oneDay, set{"events": 0}, retentionUnknown, "state", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			cfg := config.Default()
			cfg.Log.Retention = config.Duration(tc.configured)
			topics := map[string]eventlog.TopicConfigs{}
			for _, s := range retentionSettings(cfg, tc.created) {
				if s.name == eventlog.ConfigCompactionLag {
					s.want = tc.created.Milliseconds() // as earlier releases did
				}
				value := eventlog.TopicConfig{Value: strconv.FormatInt(s.want, 10)}
				if d, ok := tc.byHand[strings.TrimPrefix(s.topic, "gemello.")]; ok && d == 0 {
					value = eventlog.TopicConfig{Value: fmt.Sprint((7 * oneDay).Milliseconds()), Inherited: true}
				} else if ok {
					value.Value = fmt.Sprint(d.Milliseconds())
				}
				topics[s.topic] = eventlog.TopicConfigs{s.name: value}
			}
			for _, name := range eventlog.NamesOf(cfg.Hub).Shuffles {
				delete(topics, name)
			}
			delete(topics, "gemello.twin-history")
			names := func(list []retentionSetting) string {
				var short []string
				for _, s := range list {
					short = append(short, strings.TrimPrefix(s.topic, "gemello."))
				}
				return strings.Join(short, " ")
			}
			plan := planRetention(cfg, topics, nil, tc.change)
			if alter, stay := names(plan.alter), names(plan.byHand); alter != tc.alter || stay != tc.stay {
				t.Errorf("altered: %q, set by hand: %q; want %q and %q", alter, stay, tc.alter, tc.stay)
			}

			// The node dies after the first topic. Whatever is configured next reaches the same topics.
			if len(plan.alter) == 0 {
				return
			}
			s := plan.alter[0]
			topics[s.topic] = eventlog.TopicConfigs{s.name: {Value: fmt.Sprint(s.want)}}
			cfg.Log.Retention = config.Duration(5 * oneDay)
			if stay := names(planRetention(cfg, topics, plan.given, retentionChanged).byHand); stay != tc.stay {
				t.Errorf("after a crash, set by hand: %q, want %q", stay, tc.stay)
			}
		})
	}
}
