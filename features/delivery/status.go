package delivery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// List implements sinkapi.Sinks.
func (m *Manager) List(ctx context.Context, match func(name, topic string) bool) []sinkapi.Status {
	stored, broken := m.o.Node.StoredSinks()
	var list []sinkapi.Status
	for name, err := range broken {
		if match(name, "") {
			list = append(list, sinkapi.Status{Name: name, State: sinkapi.Failed, Cause: err.Error()})
		}
	}
	var names, topics []string
	for name, s := range stored {
		if match(name, s.Definition.Topic) {
			names, topics = append(names, name), append(topics, s.Definition.Topic)
		}
	}
	if len(names) > 0 {
		reports, missing := m.collect(ctx, names)
		m.mu.Lock()
		silent := m.silences.observe(missing, m.o.Now())
		m.mu.Unlock()
		partitions := m.partitionCounts(ctx, topics)
		for _, name := range names {
			s := stored[name]
			status := m.merge(s, reports[name], missing, silent, partitions[s.Definition.Topic])
			status.ETag = etagOf(s)
			list = append(list, status)
		}
	}
	slices.SortFunc(list, func(a, b sinkapi.Status) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// partitionCounts returns the number of partitions of each topic that the log describes in time.
func (m *Manager) partitionCounts(ctx context.Context, topics []string) map[string]int {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	counts := map[string]int{}
	described, err := m.o.Log.Topics(ctx, slices.Compact(slices.Sorted(slices.Values(topics)))...)
	if err != nil {
		return counts
	}
	for _, topic := range topics {
		if info, err := described.Info(topic); err == nil {
			counts[topic] = int(info.Partitions)
		}
	}
	return counts
}

// merge returns the status of a sink on all nodes. partitions is 0 if the number is not known.
// missing are the nodes that sent no report, and silent are those that have sent none for a while.
func (m *Manager) merge(s *definition.Stored, reports []nodeReport, missing, silent []string, partitions int) sinkapi.Status {
	var sum sinks.Status
	var failed string
	for _, r := range reports {
		if r.ID != s.ID { // the node has not read the newest settings yet
			continue
		}
		if r.Status.State == sinks.StatePaused {
			r.Status.State = sinks.StateIdle // the settings say whether the sink is paused
		}
		sum.Add(r.Status)
		failed = cmp.Or(failed, r.Failed)
	}
	out := sinkapi.Status{
		Name: s.Definition.Name, Topic: s.Definition.Topic, Kind: s.Kind, Destination: s.Destination, Definition: s.Definition,
		Created: s.Created, Paused: s.Paused, State: sinkapi.Running,
		Delivered: sum.Delivered, Skipped: sum.Skipped, DeadLetters: deadLetters(&sum, reports), Lost: s.Lost + sum.Lost, LostAt: s.LostAt,
		Rejecting: sum.Rejections.IsRun(), Retry: m.retryOf(s, reports, partitions),
	}
	if d, err := m.open(s); err == nil {
		out.Definition = d.Redacted()
	}
	if sum.Lost > 0 {
		out.LostAt = sum.LostAt.UTC()
	}
	covered := partitions > 0 && sum.Partitions >= partitions
	switch {
	case failed != "":
		out.State, out.Cause = sinkapi.Failed, failed
	case m.o.AllPaused:
		out.State, out.Cause = sinkapi.Paused, "this hub rehearses a restore"
	case s.Paused:
		out.State = sinkapi.Paused
	case sum.State == sinks.StateRetrying:
		out.State, out.Cause, out.Since = sinkapi.Retrying, sum.Cause, sum.Since.UTC()
	case sum.State == sinks.StateWaiting:
		out.State, out.Cause = sinkapi.Waiting, sum.Cause
	case !covered && len(silent) > 0:
		out.State = sinkapi.Waiting
		out.Cause = fmt.Sprintf("some partitions have no worker, because these nodes do not respond or run a release without sinks: %s", strings.Join(silent, ", "))
	case !covered && len(missing) > 0:
		m.keepState(&out)
	case !covered:
		out.State = sinkapi.Starting
	}
	var age time.Duration
	if _, now := m.o.Log.Now(); sum.Lag > 0 {
		age = max(0, now.Sub(sum.Oldest))
	}
	if covered && sum.Measured >= partitions {
		out.Lag, out.LagSeconds = &sum.Lag, new(age.Round(time.Millisecond).Seconds())
	}
	warnings := append([]string{lossWarning(&out), rejectionWarning(&out, &sum.Rejections), m.retentionWarning(&out, age), m.tagWarning(&s.Definition)}, sum.Warnings...)
	warnings = append(warnings, incompleteWarning(out.Topic, &sum, m.o.Now()), m.repairAdvice(&s.Definition, s.Kind, sum.RepairedAt))
	if s.Kind == definition.KindPostgres { // a query with GRACE may be applied after the sink
		warnings = append(warnings, m.revisionAdvice(&s.Definition, s.Kind))
	}
	out.Warning = strings.Join(slices.DeleteFunc(warnings, func(w string) bool { return w == "" }), "; ")
	return out
}

// incompleteShownFor is how long the status warns after the last incomplete row.
const incompleteShownFor = 7 * 24 * time.Hour

func incompleteWarning(topic string, s *sinks.Status, now time.Time) string {
	if s.Incomplete == 0 || now.Sub(s.IncompleteAt) >= incompleteShownFor {
		return ""
	}
	return fmt.Sprintf("the destination may have wrong values, because a pipeline computed rows without some of its input (%d so far, most recently at %s); "+
		"%s shows those rows with the header %s", s.Incomplete, s.IncompleteAt.UTC().Format(time.RFC3339), shellword.Gemello("tail").Operands(topic).With("--from", "start"), device.HeaderIncomplete)
}

func lossWarning(s *sinkapi.Status) string {
	if s.Lost == 0 {
		return ""
	}
	return fmt.Sprintf("retention deleted up to %d records of topic %s before they were delivered, most recently at %s (%s on the running sink acknowledges the loss)",
		s.Lost, s.Topic, s.LostAt.Format(time.RFC3339), shellword.Gemello("sink", "resume").Operands(s.Name))
}
