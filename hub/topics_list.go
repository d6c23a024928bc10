package hub

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/persistence/eventlog"
)

func (t topicsAdapter) List(ctx context.Context) ([]api.Topic, error) {
	all, err := t.log.Extents(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	source := eventlog.HubTopic(t.hub, eventlog.TopicDeviceLog)
	list := make([]api.Topic, 0, len(all))
	for i := range all {
		e := &all[i]
		if t.log.Closed(t.hub, e.Topic) {
			continue
		}
		one := api.Topic{Topic: e.Topic, Partitions: e.Partitions, Records: e.Records, Newest: e.Newest.UTC(), Writers: []string{}}
		if e.Bytes >= 0 {
			one.Bytes = &e.Bytes
		}
		if t.histories != nil {
			if keep := t.histories.Keep(e.Topic); keep > 0 {
				one.History = duration.Format(keep)
			}
		}
		switch {
		case e.Topic == source:
			one.Writers = []string{"devices", "hub"}
		case eventlog.OwnTopic(t.hub, e.Topic):
			one.Writers = []string{"hub"}
		case t.hasAlarms != nil && t.hasAlarms(e.Topic):
			one.Writers = []string{"alarms"}
		}
		list = append(list, one)
	}
	return list, nil
}
