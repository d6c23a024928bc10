package api

import (
	"context"

	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

func (a *Admin) conditionRoutes() []rest.Route {
	checker := conditions.Checker{Twins: a.o.Queries, TwinsOf: func(c *rest.Call) conditions.Twins { return a.QueriesOf(c) }}
	if a.o.Topics != nil {
		checker.Recent = a.recentMessages
	}
	return conditions.Routes(checker)
}

// recentMessages visits the newest n messages of the device log.
func (a *Admin) recentMessages(ctx context.Context, n int, visit func(device.Bag, []byte)) error {
	request := TailRequest{Topic: a.o.AuditTopic, Partition: -1, Last: n, Telemetry: true}
	places, err := a.openReader(ctx, &request, "")
	if err != nil {
		return err
	}
	defer places.release()
	return a.o.Topics.Tail(ctx, request, func(r *TopicRecord) error {
		var properties device.Bag
		for _, h := range r.Headers {
			if h.Key == device.HeaderBag {
				properties = device.Bag(h.Value)
			}
		}
		visit(properties, r.Value)
		return nil
	})
}
