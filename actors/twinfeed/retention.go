package twinfeed

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// extension is the value of the setting [settings.TwinRetention]. Its numbers are values of retention.ms.
type extension struct {
	// Was is the retention that log.retention or an operator has given to the topic.
	Was int64 `json:"was"`
	// Given has the retention before and after the last change by KeepFor. KeepFor stores both before it alters
	// the topic, so a crash cannot make either value look like an operator's choice.
	Given []int64 `json:"given"`
}

// KeepFor extends the topic's retention so that repairs find the twins of an age. It takes the extension
// back when the age falls, and the age 0 needs none.
func (k *Keeper) KeepFor(ctx context.Context, s *settings.Settings, age time.Duration) error {
	var e extension
	if json.Unmarshal(s.Get(settings.TwinRetention), &e) != nil && age == 0 {
		return nil
	}
	configs, err := k.group.Log.DescribeConfigs(ctx, k.topic.Name)
	have, known := configs[k.topic.Name].Number(eventlog.ConfigRetention)
	if !known || have < 0 {
		return err
	}
	if !slices.Contains(e.Given, have) {
		e.Was = have
	}
	want := e.Was
	if age > 0 { // the twins of a time are in a snapshot that is up to a quarter of the usual retention older
		want = max(want, age.Milliseconds()+k.topic.Retention.Milliseconds()/2)
	}
	if have != e.Was { // log.retention does not reach the topic while the extension lasts
		want = max(want, k.topic.Retention.Milliseconds())
	}
	if have == want {
		if age == 0 {
			return s.Put(ctx, settings.Entry{Key: settings.TwinRetention})
		}
		return nil
	}
	if given := []int64{have, want}; !slices.Equal(e.Given, given) {
		value, _ := json.Marshal(extension{e.Was, given}) // numbers always encode
		if err := s.Put(ctx, settings.Entry{Key: settings.TwinRetention, Value: value}); err != nil {
			return err
		}
	}
	if err := k.group.Log.AlterConfig(ctx, k.topic.Name, eventlog.ConfigRetention, strconv.FormatInt(want, 10)); err != nil {
		return fmt.Errorf("set retention.ms of topic %s to %d, or give the node's Kafka user the AlterConfigs permission on it: %w", k.topic.Name, want, err)
	}
	return nil
}
