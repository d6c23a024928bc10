package kinds

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/persistence/eventlog"
)

func topicKind() folder.Kind {
	return folder.Kind{Kind: resource.Topic, Dir: "topics", Load: loadFlat(topicadmin.File{}, topicItem), Delete: folder.DeleteBelow("/topics/")}
}

func topicItem(f *folder.File, t *topicadmin.File) (*folder.Item, error) {
	if err := eventlog.CheckNewTopic(t.Name, func(string) bool { return false }); err != nil {
		return nil, fmt.Errorf("%.70q is not a valid topic name: %w", t.Name, err)
	}
	wanted, err := t.Settings().Parse()
	item := &folder.Item{Resource: topicadmin.Describe(t.Name, wanted)}
	var unlisted topicapi.Detail // such as a topic that another application has created in an external log
	item.Put = func(ctx context.Context, call *folder.Call) (err error) {
		path, body := "/topics/"+t.Name, t.Settings()
		if call.Current == nil && call.DryRun {
			_ = call.Client.Call(ctx, http.MethodGet, path, nil, nil, nil, &unlisted) // creating the topic reports any failure
		}
		if unlisted.ETag != "" {
			call.Current = &resource.Resource{ETag: unlisted.ETag}
		}
		if call.Current == nil {
			body.Partitions, err = firstPartitions(ctx, call.Client, f.Folder(), item.Ref)
			if err != nil {
				return err
			}
			return call.Send(ctx, http.MethodPut, path, nil, body, nil)
		}
		// A file without partitions keeps their number, also if the folder must compare without the hub.
		var current topicadmin.File
		if t.Partitions == 0 && yaml.Unmarshal([]byte(call.Current.YAML), &current) == nil {
			wanted.Partitions = current.Settings().Partitions
			item.Resource = topicadmin.Describe(t.Name, wanted)
		}
		return call.Send(ctx, http.MethodPatch, path, nil, body, nil)
	}
	return item, err
}

// firstPartitions returns the partitions of a new topic. Unless the file has a number, the topic gets as many
// as the source of its route or pipeline has, as if that writer had created the topic.
func firstPartitions(ctx context.Context, c *client.Client, f *folder.Folder, topic resource.Ref) (int32, error) {
	var hub struct{ Topics []api.Topic }
	g := f.Graph()
	for range f.Items { // pipelines may form a circle
		if item := f.Find(topic); item != nil {
			if file, ok := item.Definition.(*topicadmin.File); ok && file.Partitions > 0 {
				return file.Settings().Partitions, nil
			}
		}
		if hub.Topics == nil {
			if err := c.Call(ctx, http.MethodGet, "/topics", nil, nil, nil, &hub); err != nil {
				return 0, err
			}
		}
		for _, t := range hub.Topics {
			if t.Topic == topic.Name || (topic.Name == resource.Devices && slices.Contains(t.Writers, resource.Devices)) {
				return t.Partitions, nil
			}
		}
		writers := slices.DeleteFunc(g.Providers(resource.Link{Ref: topic}), func(r resource.Ref) bool { return r.Kind != resource.Route && r.Kind != resource.Pipeline })
		if len(writers) == 0 {
			break
		}
		topic = resource.Topic.Named(resource.Devices)
		if first := slices.MinFunc(writers, resource.Ref.Compare); first.Kind == resource.Pipeline && len(g[first].Reads) > 0 {
			topic = g[first].Reads[0].Ref
		}
	}
	return 1, nil
}
