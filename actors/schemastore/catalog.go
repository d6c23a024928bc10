package schemastore

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/gemello/gemello/persistence/schemas"
	"github.com/gemello/gemello/sql/payload"
)

// Keys of the settings. The key of a registry is keyPrefix and a hash of its URL. The keys of the registry's
// schemas and verdicts continue that key.
const (
	keyPrefix  = "schema-registry/"
	schemaPart = "/schema/"  // + the schema's ID: a storedSchema
	missedPart = "/missing/" // + a number that is greater for a newer verdict: a verdict
)

type storedRegistry struct {
	Version        int    `json:"version"`
	URL            string `json:"url"`
	Authentication string `json:"authentication"`
	OwnCA          bool   `json:"ownCa,omitempty"`
	Sealed         []byte `json:"sealed"` // the JSON of schemas.Credentials
}

type storedSchema struct {
	Version int `json:"version"`
	schemas.Schema
}

// verdict says that the registry lacked some schemas when a topic had reached certain offsets. It holds
// for one run of the topic's pipelines, and for the records before those offsets.
type verdict struct {
	Version int      `json:"version"`
	TopicID string   `json:"topicId"` // in hexadecimal
	Run     uint64   `json:"run"`
	IDs     []uint32 `json:"ids"`
	Ends    []int64  `json:"ends"` // by partition
}

// catalog is the decoded form of the settings. It is immutable.
type catalog struct {
	registries  map[string]*registry // by URL
	items       map[string]*item     // by key
	schemas     int
	schemaBytes int
}

type registry struct {
	storedRegistry
	schemas  map[uint32]*item
	verdicts []*item // the oldest first
}

// item is a schema or a verdict. Later catalogs share the item, so each setting is decoded once.
type item struct {
	key     string
	value   []byte
	verdict verdict
	schema  func() *payload.Schema
}

func (c *catalog) find(url string) *registry { return c.registries[url] }

func catalogOf(values map[string][]byte, previous *catalog) *catalog {
	c := &catalog{registries: map[string]*registry{}, items: map[string]*item{}}
	byKey := map[string]*registry{}
	for key, value := range values {
		if strings.Count(key, "/") != 1 {
			continue
		}
		if r := (&registry{schemas: map[uint32]*item{}}); json.Unmarshal(value, &r.storedRegistry) == nil && r.Version == 1 {
			c.registries[r.URL], byKey[key] = r, r
		}
	}
	for key, value := range values {
		if owner, number, ok := strings.Cut(key, schemaPart); ok && byKey[owner] != nil {
			if id, err := strconv.ParseUint(number, 10, 32); err == nil {
				byKey[owner].schemas[uint32(id)] = c.add(key, value, previous)
				c.schemas, c.schemaBytes = c.schemas+1, c.schemaBytes+len(value)
			}
		} else if owner, _, ok := strings.Cut(key, missedPart); ok && byKey[owner] != nil {
			byKey[owner].verdicts = append(byKey[owner].verdicts, c.add(key, value, previous))
		}
	}
	for _, r := range c.registries {
		slices.SortFunc(r.verdicts, func(a, b *item) int { return strings.Compare(a.key, b.key) })
	}
	return c
}

func (c *catalog) add(key string, value []byte, previous *catalog) *item {
	var it *item
	if previous != nil {
		it = previous.items[key]
	}
	if it == nil || !bytes.Equal(it.value, value) {
		it = &item{key: key, value: value, schema: sync.OnceValue(func() *payload.Schema { return compile(value) })}
		if strings.Contains(key, missedPart) {
			_ = json.Unmarshal(value, &it.verdict) // a damaged verdict covers nothing, so the registry is asked again
		}
	}
	c.items[key] = it
	return it
}

func compile(value []byte) *payload.Schema {
	var stored storedSchema
	if json.Unmarshal(value, &stored) != nil || stored.Version != 1 {
		stored.Problem = "the hub's copy of the schema is damaged, or is from a newer version of gemello"
	}
	text := payload.SchemaText{Type: stored.Type, Text: stored.Text, Problem: stored.Problem}
	for _, r := range stored.References {
		text.References = append(text.References, payload.Reference(r))
	}
	return payload.NewSchema(text)
}

// missingBelow returns the offset below which a run must treat a schema as missing in a partition.
func (r *registry) missingBelow(topicID string, run uint64, partition int32, id uint32) (end int64) {
	for _, it := range r.verdicts {
		if v := &it.verdict; v.Run == run && v.TopicID == topicID && int(partition) < len(v.Ends) && slices.Contains(v.IDs, id) {
			end = max(end, v.Ends[partition])
		}
	}
	return end
}
