package kinds

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
)

// loadFlat returns the [folder.Kind.Load] of a kind whose file is one struct. The struct starts with its defaults
// and with the name of the file. An error of compile gets the line of the setting that it mentions first.
func loadFlat[T any](defaults T, compile func(*folder.File, *T) (*folder.Item, error)) func(*folder.File) (*folder.Item, error) {
	return func(f *folder.File) (*folder.Item, error) {
		definition := defaults
		v := reflect.ValueOf(&definition).Elem()
		if first := v.Type().Field(0).Name; (first == "Name" || first == "Key") && v.Field(0).IsZero() {
			v.Field(0).SetString(f.Stem())
		}
		root := f.Root
		// This is the format of gemello route apply -f.
		if c := root.Content; len(c) >= 2 && slices.Contains([]string{"routes", "enrichments", "webhooks"}, c[0].Value) {
			if len(c) > 2 || len(c[1].Content) != 1 {
				return nil, f.Errorf("", 0, "a file holds one resource; give each its own file in routes, routes/enrichments or routes/webhooks")
			}
			root = c[1].Content[0]
		}
		if err := config.DecodeNode(f.Name, "", root, v, map[string]string{}); err != nil {
			return nil, err
		}
		item, err := compile(f, &definition)
		if err != nil {
			return nil, f.Errorf(firstMentioned(f.Root, err.Error()), 0, "%w", err)
		}
		item.Definition = &definition
		return item, nil
	}
}

// firstMentioned returns the setting whose key or quoted value comes first in a message.
func firstMentioned(root *yaml.Node, message string) (found string) {
	resource.Walk("", root, func(key string, n *yaml.Node) bool {
		for _, mention := range []string{strings.TrimSuffix(key, "s"), strconv.Quote(n.Value)} {
			if before, _, ok := strings.Cut(message, mention); ok && !slices.Contains([]string{"", "name", "key"}, key) {
				found, message = key, before
			}
		}
		return true
	})
	return cmp.Or(found, "name")
}

// sentItem returns an item that one request applies.
func sentItem(r *resource.Resource, method, path string, body any) *folder.Item {
	return &folder.Item{Resource: r, Put: sender(method, path, body)}
}

// sender returns a [folder.Item.Put] of one request. If the resource changes, the effect gets the response's warnings.
func sender(method, path string, body any) func(context.Context, *folder.Call) error {
	return func(ctx context.Context, call *folder.Call) error {
		var response struct{ Warnings []string }
		err := call.Send(ctx, method, path, nil, body, &response)
		if call.Effect.Result != resource.Unchanged {
			call.Effect.Warnings = append(call.Effect.Warnings, response.Warnings...)
		}
		return err
	}
}
