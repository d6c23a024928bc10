package groups

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/group/protect"
)

// Source lists the stored things of one kind that read tags.
type Source struct {
	// Resource is the first segment of the admin API's paths that store such things, such as "alarm-rules".
	Resource string
	// Remote says that List asks the partitions. Any other source must neither fail nor wait for the log.
	Remote bool
	// List returns the readers, which the caller must not change.
	List func(context.Context) ([]protect.Reader, error)
}

// FromFunc returns a source with one reader, whose tags come from a function.
func FromFunc(resource string, r protect.Reader, tags func() protect.Tags) Source {
	return Source{Resource: resource, List: func(context.Context) ([]protect.Reader, error) {
		return []protect.Reader{{What: r.What, Rights: r.Rights, Tags: tags()}}, nil
	}}
}

// FromSettings returns a source with a reader for each JSON setting that has a prefix. It compiles a setting
// once for each value. If that fails, the setting may be from a newer release, so it protects all tags
// unless it mentions neither tags nor twins.
func FromSettings[T any](s settings.Source, prefix, resource, noun string, compile func(*T) (protect.Tags, error)) Source {
	type compiled struct {
		values  map[string][]byte
		tags    map[string]protect.Tags
		readers []protect.Reader
	}
	read := func(value []byte) protect.Tags {
		if lower := bytes.ToLower(value); !bytes.Contains(lower, []byte("tags")) && !bytes.Contains(lower, []byte("twin")) {
			return nil
		}
		if stored := new(T); json.Unmarshal(value, stored) == nil {
			if tags, err := compile(stored); err == nil {
				return tags.With(nil)
			}
		}
		return protect.Tags{{}}
	}
	view := settings.NewView(s, prefix, func(values map[string][]byte, previous compiled) compiled {
		c := compiled{values: values, tags: map[string]protect.Tags{}}
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if c.tags[key] = previous.tags[key]; !bytes.Equal(values[key], previous.values[key]) {
				c.tags[key] = read(values[key])
			}
			if len(c.tags[key]) > 0 {
				c.readers = append(c.readers, protect.Reader{What: strings.TrimSpace(noun + " " + key[len(prefix):]), Tags: c.tags[key]})
			}
		}
		return c
	})
	return Source{Resource: resource, List: func(context.Context) ([]protect.Reader, error) { return view.Get().readers, nil }}
}
