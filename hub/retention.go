package hub

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// retentionFile holds the log.retention that a node has applied last, in milliseconds.
const retentionFile = datadir.RetentionFile

// NoteRetention records in a data directory which log.retention was applied to the hub's topics.
// A node that starts there with another value applies that value, even if it is shorter.
func NoteRetention(dir string, retention config.Duration) error {
	return wholefile.Write(filepath.Join(dir, retentionFile), fmt.Appendf(nil, "%d\n", time.Duration(retention).Milliseconds()), 0o600)
}

func retentionChangeOf(cfg *config.Config, data *datadir.Dir) (retentionChange, error) {
	last, err := textfile.Read(data.Join(retentionFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return retentionUnknown, nil
	case err != nil:
		return 0, config.Usagef("data: %w; remove the file, and the node will create it again", err)
	}
	ms, err := strconv.ParseInt(strings.TrimSpace(string(last)), 10, 64)
	switch {
	case err != nil:
		return retentionUnknown, nil
	case ms == time.Duration(cfg.Log.Retention).Milliseconds():
		return retentionSame, nil
	}
	return retentionChanged, nil
}

// applyRetention gives log.retention to the hub's existing topics as planRetention decides, and
// logs every topic that differs afterwards. It calls applied when retention may begin to delete records.
//
// The hub's record names both the old and the new value before a topic is altered, and the
// node's file is written last. So after a crash or a refusal by the log, no topic looks as if
// it was set by hand, and the next start tries again.
//
// On a full disk, the topics are altered first and the records follow when there is space, because
// a shorter retention may be the only way to get that space.
func applyRetention(ctx context.Context, log *eventlog.Log, node *actors.Node, cfg *config.Config, env *Env, writes *startWrites, applied func()) error {
	if len(cfg.Log.Kafka) > 0 && cfg.Origin["log.retention_bytes"] != "" {
		env.Logger.Warn("log.retention_bytes limits only the embedded log and has no effect with log.kafka; set retention.bytes on the topics, or use gemello log --retention-bytes")
	}
	change, err := retentionChangeOf(cfg, env.Data)
	if err != nil {
		return err
	}
	stored, err := parseGivenRetention(node.Setting(settings.Retention))
	if err != nil {
		return err
	}
	topics, err := describeTopics(ctx, log, allHubTopics(cfg, TopicOptions(cfg)))
	if err != nil {
		env.Logger.Debug("cannot apply log.retention", "err", err) // checkTopics has warned
		applied()
		return ctx.Err()
	}
	plan := planRetention(cfg, topics, stored, change)
	if err := writes.do(ctx, func(ctx context.Context) error { return storeGivenRetention(ctx, node, stored, plan.given) }); err != nil {
		return err
	}
	done, complete := maps.Clone(plan.given), true
	for _, s := range plan.alter {
		value := strconv.FormatInt(s.want, 10)
		within, cancel := context.WithTimeout(ctx, topicConfigsTimeout)
		err := log.AlterConfig(within, s.topic, s.name, value)
		cancel()
		if err != nil && len(writes.postponed) > 0 {
			return writes.do(ctx, func(ctx context.Context) error {
				return applyRetention(ctx, log, node, cfg, env, &startWrites{}, applied)
			})
		}
		if s.name == eventlog.ConfigCompactionLag {
			if err == nil {
				done[s.topic] = []int64{s.want}
			}
			reportCompactionSetting(cfg, env.Logger, s.name, value, err)
			continue // every start tries again, so a refusal does not leave log.retention incomplete
		}
		if err != nil {
			complete = false
			env.Logger.Warn("cannot apply log.retention to a topic; give the node's Kafka user the AlterConfigs permission on the topic, or run "+alterCommand(cfg, s.topic, s.name, value),
				append(s.attrs(), "err", err)...)
			continue
		}
		done[s.topic] = []int64{s.want}
		env.Logger.Info("applied log.retention to a topic", "topic", s.topic, "setting", s.name, "from", retentionWords(s.have), "to", retentionWords(s.want))
	}
	limitCompactionDelay(ctx, log, cfg, env.Logger)
	if node.Setting(settings.TwinRetention) != nil { // the hub has extended that retention for repairs
		plan.byHand = slices.DeleteFunc(plan.byHand, func(s retentionSetting) bool { return s.topic == eventlog.NamesOf(cfg.Hub).TwinHistory })
	}
	plan.report(env.Logger)
	applied()
	return writes.do(ctx, func(ctx context.Context) error {
		if err := storeGivenRetention(ctx, node, plan.given, done); err != nil || !complete || change == retentionSame {
			return err
		}
		return NoteRetention(env.Data.Path, cfg.Log.Retention)
	})
}

func parseGivenRetention(value []byte) (given givenRetention, err error) {
	if value == nil {
		return nil, nil
	}
	if err := json.Unmarshal(value, &given); err != nil {
		return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settings.Retention, err)
	}
	return given, nil
}

// storeGivenRetention writes the entries that differ between before and after, except those that
// another node has changed meanwhile.
func storeGivenRetention(ctx context.Context, node *actors.Node, before, after givenRetention) error {
	if maps.EqualFunc(before, after, slices.Equal) {
		return nil
	}
	return node.NoteSetting(ctx, settings.Retention, func(old []byte) ([]byte, error) {
		now, err := parseGivenRetention(old)
		if err != nil {
			return nil, err
		}
		if now == nil {
			now = givenRetention{}
		}
		for topic, values := range after {
			switch {
			case slices.Equal(now[topic], before[topic]):
				now[topic] = values
			case len(values) > 1: // this node alters the topic all the same
				now[topic] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(now[topic], values))))
			}
		}
		return json.Marshal(now)
	})
}

// report logs the topics whose retention stays different from log.retention.
func (p *retentionPlan) report(logger *slog.Logger) {
	for _, s := range p.byHand {
		if s.name == eventlog.ConfigCompactionLag {
			reportManualCompactionLag(logger, s)
			continue
		}
		level := slog.LevelInfo
		if s.have >= 0 && s.have < s.want {
			level = slog.LevelWarn
		}
		logger.Log(context.Background(), level, "a topic has a manually set retention, so log.retention does not apply to it; delete the topic's retention setting to use log.retention", s.attrs()...)
	}
	if len(p.kept) == 0 {
		return
	}
	var topics []string
	for _, s := range p.kept {
		topics = append(topics, s.topic)
	}
	logger.Warn("the retention of the hub's topics differs from this node's log.retention, which is applied only when its value changes; "+
		"to change the retention, first restart the node with log.retention set to the topics' current value, then restart it with the new value",
		"topics", topics, "topics_have", retentionWords(p.kept[0].have), "configured", retentionWords(p.kept[0].want))
}

func (s retentionSetting) attrs() []any {
	return []any{"topic", s.topic, "setting", s.name, "topic_has", retentionWords(s.have), "configured", retentionWords(s.want)}
}

func retentionWords(ms int64) string {
	if ms < 0 || ms > math.MaxInt64/int64(time.Millisecond) {
		return "unlimited"
	}
	return config.Duration(time.Duration(ms) * time.Millisecond).String()
}
