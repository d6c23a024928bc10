package payload

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/twmb/avro"
)

// maxAvroName limits a name or a namespace. Each type's full name repeats the namespace, so long names
// would let a small schema take much memory.
const maxAvroName = 255

// parseAvro parses the parts of a schema that say how its values are encoded.
//
// A device chooses the schema of its container file, so parsing must take time and memory in proportion to
// the text. The library needs exponential time to check some defaults, and expands every alias. The reader
// uses neither, so they are removed first. That also admits the invalid defaults that Java has long accepted.
func parseAvro(cache *avro.SchemaCache, text string) (*avro.Schema, error) {
	var tree any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&tree); err != nil || d.More() {
		return nil, errors.New("its text is not JSON")
	}
	if err := pruneAvro(tree); err != nil {
		return nil, err
	}
	pruned, err := json.Marshal(tree)
	if err != nil {
		return nil, err
	}
	return cache.Parse(string(pruned), avro.WithLaxNames(nil)) // several Avro libraries write names that the specification forbids
}

// pruneAvro removes the attributes that the reader does not use from a schema or a field.
func pruneAvro(node any) error {
	list, _ := node.([]any)
	attributes, _ := node.(map[string]any)
	for _, key := range []string{"name", "namespace"} {
		if name, _ := attributes[key].(string); len(name) > maxAvroName {
			return fmt.Errorf("the %s %.40q… has more than %d bytes", key, name, maxAvroName)
		}
	}
	for key := range attributes {
		switch key {
		case "type", "fields", "items", "values", "name", "namespace", "symbols", "size", "logicalType", "precision", "scale", "connect.name":
		default:
			delete(attributes, key)
		}
	}
	relaxAvro(attributes)
	if attributes != nil {
		list = []any{attributes["type"], attributes["fields"], attributes["items"], attributes["values"]}
	}
	for _, part := range list {
		if err := pruneAvro(part); err != nil {
			return err
		}
	}
	return nil
}

// laxScale is the attribute in which the scale of a decimal passes the library unchecked.
const laxScale = "gemello.scale"

// avroOwners has the kind of type that an attribute belongs to.
var avroOwners = map[string]avroKind{"fields": avroRecord, "items": avroArray, "values": avroMap, "symbols": avroEnum, "size": avroFixed}

// relaxAvro removes the attributes that the library may refuse although the encoding is clear. For example,
// Kafka Connect gives Oracle's NUMBER a scale above its precision, and some programs write "namespace": null.
func relaxAvro(attributes map[string]any) {
	kind, _ := attributes["type"].(string)
	maps.DeleteFunc(attributes, func(key string, value any) bool {
		owner, owned := avroOwners[key]
		return value == nil || (owned && owner != avroKinds[kind])
	})
	if attributes["logicalType"] == "decimal" {
		delete(attributes, "logicalType")
		attributes[laxScale] = fmt.Sprint(cmp.Or[any](attributes["scale"], 0))
	}
}
