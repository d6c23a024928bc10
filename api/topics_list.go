package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

// listTopics answers with the topics that may be read and who writes them.
func (a *Admin) listTopics(ctx context.Context, c *rest.Call) error {
	list, err := a.o.Topics.List(ctx)
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(slices.Clone(list), func(t Topic) bool { return !c.User.MayRead(a.o.HubName, t.Topic) })
	seesWriters := c.User.May(users.ReadHub)
	if a.o.Pipelines != nil && seesWriters {
		pipelines, err := a.o.Pipelines.List(ctx)
		if err != nil {
			return err
		}
		addWriters(list, pipelines)
	}
	if a.o.Routing != nil && seesWriters {
		if s, err := a.o.Routing.Status(ctx); err == nil { // which asks partitions that may be away
			addRoutes(list, s.Routes)
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Topics []Topic `json:"topics"`
	}{append([]Topic{}, list...)}))
}

// addWriters names the pipelines that write a topic.
func addWriters(list []Topic, pipelines []pipelineapi.Pipeline) {
	for i := range pipelines {
		for _, into := range pipelines[i].Into {
			addWriter(list, into, "pipeline "+pipelines[i].Name)
		}
	}
}

// addRoutes names the routes that copy messages to a topic.
func addRoutes(list []Topic, routes []Route) {
	for i := range routes {
		for _, endpoint := range routes[i].Endpoints {
			if topic, ok := strings.CutPrefix(endpoint, "topic:"); ok {
				addWriter(list, topic, "route "+routes[i].Name)
			}
		}
	}
}

// addWriter finds the topic by its name, in whose order the list is.
func addWriter(list []Topic, topic, writer string) {
	i, ok := slices.BinarySearchFunc(list, topic, func(t Topic, name string) int { return strings.Compare(t.Topic, name) })
	if ok && !slices.Contains(list[i].Writers, writer) {
		list[i].Writers = append(list[i].Writers, writer)
	}
}
