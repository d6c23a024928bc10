package verify

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// account is what the log holds at the end: facts, patches and rows.
type account struct {
	facts    []fact // telemetry of the device log
	input    []fact // records of the run's own topic
	byTwin   []fact // the same as facts, but their site is twinSite as of their place in the log
	patches  map[string][]patchRecord
	desired  map[string][]int64         // patches of desired properties by their numbers, in order
	sent     map[int]int                // how often each command is there, by its number
	twins    map[string]json.RawMessage // newest record of the twins topic, by device
	queries  []query
	rows     map[string][]result // by query name
	pairs    map[pair]int        // how often the join has written each row
	sequence sequence            // of the events topic
	refused  []string            // rows of the late and dead-letter topics
}

type patchRecord struct {
	n    int64
	body []byte
}

// result is a committed row.
type result struct {
	group
	row
	at string // topic, partition and offset
}

// readTopic visits what is committed of a topic, partition by partition.
func readTopic(ctx context.Context, log *eventlog.Log, topic string, visit func(*eventlog.Record) error) error {
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return err
	}
	for p, r := range ranges {
		if err := log.ReadRange(ctx, topic, p, r.Start, r.Stable, visit); err != nil {
			return fmt.Errorf("cannot read topic %s: %w", topic, err)
		}
	}
	return nil
}

type payload struct {
	Seq, V int64
	T      time.Time
	Site   string
}

func factOf(rec *eventlog.Record) (fact, error) {
	var p payload
	if err := json.Unmarshal(rec.Value, &p); err != nil {
		return fact{}, fmt.Errorf("cannot parse the record in topic %s, partition %d, at offset %d: %w", rec.Topic, rec.Partition, rec.Offset, err)
	}
	return fact{device: string(rec.Key), seq: p.Seq, v: p.V, t: p.T, site: p.Site}, nil
}

// readInputs reads what the senders brought into the log.
func readInputs(ctx context.Context, log *eventlog.Log, hub string) (*account, error) {
	a := &account{patches: map[string][]patchRecord{}, desired: map[string][]int64{}, sent: map[int]int{}, twins: map[string]json.RawMessage{}}
	err := readTopic(ctx, log, eventlog.HubTopic(hub, eventlog.TopicDeviceLog), func(rec *eventlog.Record) error {
		switch headerOf(rec, device.HeaderKind) {
		case device.KindTelemetry:
			f, err := factOf(rec)
			a.addMessage(f)
			return err
		case device.KindReported:
			var p struct{ N int64 }
			if err := json.Unmarshal(rec.Value, &p); err != nil {
				return err
			}
			id := string(rec.Key)
			a.patches[id] = append(a.patches[id], patchRecord{p.N, rec.Value})
		case device.KindTwin:
			var p struct {
				Properties struct{ Desired struct{ N int64 } }
			}
			if err := json.Unmarshal(rec.Value, &p); err != nil {
				return err
			}
			id := string(rec.Key)
			a.desired[id] = append(a.desired[id], p.Properties.Desired.N)
		case device.KindCommand:
			a.sent[commandNumber(headerOf(rec, device.HeaderMessageID))]++
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = readTopic(ctx, log, inputTopic(hub), func(rec *eventlog.Record) error {
		f, err := factOf(rec)
		a.input = append(a.input, f)
		return err
	})
	return a, err
}

// addMessage adds the next message of a device, after all patches that are before it in the log.
func (a *account) addMessage(f fact) {
	a.facts = append(a.facts, f)
	var reported, desired int64
	if list := a.patches[f.device]; len(list) > 0 {
		reported = list[len(list)-1].n
	}
	if list := a.desired[f.device]; len(list) > 0 {
		desired = list[len(list)-1]
	}
	f.site = twinSite(reported, desired)
	a.byTwin = append(a.byTwin, f)
}

// factsOf returns the facts that a query reads.
func (a *account) factsOf(q *query) []fact {
	switch {
	case q.topic:
		return a.input
	case q.by == byTwin:
		return a.byTwin
	}
	return a.facts
}

func headerOf(rec *eventlog.Record, name string) string {
	return string(eventlog.HeaderValue(rec, name))
}

// readOutputs reads what the nodes committed, with the rows of these queries.
func (a *account) readOutputs(ctx context.Context, log *eventlog.Log, hub string, queries []query) error {
	a.queries, a.rows, a.refused, a.sequence = queries, map[string][]result{}, nil, sequence{}
	a.pairs = map[pair]int{}
	clear(a.twins)
	for i := range queries {
		q := &queries[i]
		err := readTopic(ctx, log, q.into(hub), func(rec *eventlog.Record) error {
			var r struct {
				DeviceID, Site string
				N, S, Lo, Hi   int64
				E              time.Time

				Partner         string // of the join
				Seq, PartnerSeq int64
			}
			at := fmt.Sprintf("%s/%d@%d", rec.Topic, rec.Partition, rec.Offset)
			if err := json.Unmarshal(rec.Value, &r); err != nil {
				return fmt.Errorf("cannot parse the result row at %s (content: %s): %w", at, rec.Value, err)
			}
			if q.within > 0 {
				a.pairs[pair{message{r.DeviceID, r.Seq}, message{r.Partner, r.PartnerSeq}, r.S, r.E.UTC()}]++
				return nil
			}
			a.rows[q.name] = append(a.rows[q.name], result{group{r.E.UTC(), q.by.member(r.DeviceID, r.Site)}, row{r.N, r.S, r.Lo, r.Hi}, at})
			return nil
		})
		if err != nil {
			return err
		}
	}
	err := readTopic(ctx, log, eventlog.HubTopic(hub, eventlog.TopicTwins), func(rec *eventlog.Record) error {
		a.twins[string(rec.Key)] = rec.Value
		return nil
	})
	if err == nil {
		err = readTopic(ctx, log, eventlog.HubTopic(hub, eventlog.TopicEvents), func(rec *eventlog.Record) error {
			a.sequence.add(rec)
			return nil
		})
	}
	for _, t := range []string{eventlog.TopicLate, eventlog.TopicDeadLetter} {
		if err == nil {
			err = readTopic(ctx, log, eventlog.HubTopic(hub, t), func(rec *eventlog.Record) error {
				a.refused = append(a.refused, string(rec.Value))
				return nil
			})
		}
	}
	return err
}
