package eventlog_test

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/eventlog"
)

// refusing makes a hosted log that refuses topics with settings that it does not let
// users choose, one setting at a time, in the words of the given one.
func refusing(t *testing.T, code *kerr.Error, words string, chosen ...string) *hosted {
	h := newHosted(t)
	h.refuse = func(topic kmsg.CreateTopicsRequestTopic) (int16, string) {
		for _, c := range topic.Configs {
			if !slices.Contains(chosen, c.Name) {
				return code.Code, strings.ReplaceAll(words, "NAME", c.Name)
			}
		}
		return 0, ""
	}
	return h
}

func TestSettingsThatAHostedLogRefusesAreLeftOut(t *testing.T) {
	serverless := []string{"cleanup.policy", "max.message.bytes", "message.timestamp.type", "retention.bytes", "retention.ms"}
	for name, h := range map[string]*hosted{
		"named, with what is allowed": refusing(t, kerr.InvalidConfig, "can't alter topic configuration NAME. Only the following topic configurations are alterable: [max.message.bytes, message.timestamp.type, retention.ms].", serverless...),
		"named, as a policy":          refusing(t, kerr.PolicyViolation, "Config property 'NAME' is not allowed.", "cleanup.policy", "retention.bytes", "retention.ms"),
		"not named":                   refusing(t, kerr.InvalidRequest, "not supported", serverless...),
		"without a word":              refusing(t, kerr.InvalidConfig, "", serverless...),
	} {
		t.Run(name, func(t *testing.T) {
			var lines bytes.Buffer
			l := h.open(t, eventlog.Options{Logger: slog.New(slog.NewTextHandler(&lines, nil))})
			specs := eventlog.HubTopics("hub", 2, eventlog.HubTopicOptions{MaxMessageBytes: 1 << 20})
			if err := l.EnsureTopics(within(t), specs...); err != nil {
				t.Fatal(err)
			}
			for _, s := range specs {
				topic, policy := h.topic(s.Name), "delete"
				if s.Compacted {
					policy = "compact"
				}
				if topic["cleanup.policy"] != policy || !s.Compacted && topic["retention.ms"] == "" {
					t.Errorf("%s is made with %v", s.Name, topic)
				}
			}
			if got := lines.String(); !strings.Contains(got, "level=WARN") || !strings.Contains(got, "hub.state") || !strings.Contains(got, "min.compaction.lag.ms") {
				t.Errorf("said: %s", got)
			}
		})
	}
}

func TestAHostedLogGetsACompactionDeadlineOnlyWithTheLag(t *testing.T) {
	const lag, deadline = "min.compaction.lag.ms", "max.compaction.lag.ms"
	for name, c := range map[string]struct{ answer, allowed, wantLag string }{
		"the lag is refused":                     {"NAME is not allowed", deadline, ""},
		"the deadline is refused":                {"NAME is too low", lag, "3600000"},
		"the deadline is refused without a name": {"not supported", lag, "3600000"},
	} {
		t.Run(name, func(t *testing.T) {
			h := refusing(t, kerr.PolicyViolation, c.answer, "cleanup.policy", "flush.messages", "segment.bytes", "segment.ms", c.allowed)
			spec := eventlog.TopicSpec{Name: "t", Partitions: 1, Compacted: true, CompactionLag: eventlog.StateCompactionLag}
			if err := h.open(t, eventlog.Options{}).EnsureTopics(within(t), spec); err != nil {
				t.Fatal(err)
			}
			if got := h.topic("t"); got[lag] != c.wantLag || got[deadline] != "" {
				t.Errorf("the topic was created with %v", got)
			}
		})
	}
}

func TestWhatATopicCantDoWithoutEndsItsCreation(t *testing.T) {
	for name, h := range map[string]*hosted{
		"policy":           refusing(t, kerr.InvalidConfig, "NAME is unknown", "retention.ms"),
		"asked-for copies": refusing(t, kerr.InvalidConfig, "NAME is too high; see segment.bytes", "cleanup.policy", "retention.ms", "segment.bytes"),
	} {
		t.Run(name, func(t *testing.T) {
			l := h.open(t, eventlog.Options{MinInsync: 3})
			err := l.EnsureTopics(within(t), eventlog.TopicSpec{Name: "t", Partitions: 1, Compacted: true})
			if err == nil || !strings.Contains(err.Error(), "create topic t") {
				t.Errorf("got %v", err)
			}
		})
	}
}
