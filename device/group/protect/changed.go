package protect

import (
	"bytes"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

// Changed returns the tags that a change would alter in a twin. It applies the change to a copy, and so
// understands the change exactly as the hub does.
func Changed(twin *device.Twin, c *device.TwinChange) (Tags, error) {
	after := *twin
	if _, err := after.Apply(c, time.Time{}); err != nil {
		return nil, err
	}
	return differences(twin.Tags.AppendDocument(nil), after.Tags.AppendDocument(nil), nil).With(nil), nil
}

// differences returns the deepest paths at which two values differ. A missing value is nil.
func differences(a, b json.RawMessage, path []string) (found Tags) {
	if bytes.Equal(a, b) {
		return nil
	}
	inA, inB := maps.Collect(members(a)), maps.Collect(members(b))
	if a != nil && a[0] != '{' || b != nil && b[0] != '{' || len(path) > 0 && len(inA)+len(inB) == 0 {
		return Tags{path}
	}
	both := maps.Clone(inA)
	maps.Copy(both, inB)
	for name := range both {
		found = append(found, differences(inA[name], inB[name], append(slices.Clip(path), name))...)
	}
	return found
}

// Patched returns the tags that a patch would alter in some twin. The patch has the form of
// [device.TwinChange.Body].
func Patched(body []byte) (named Tags, err error) {
	empty := device.NewTwin()
	if _, err := empty.Apply(&device.TwinChange{Body: body}, time.Time{}); err != nil {
		return nil, err
	}
	for name, section := range members(body) {
		if strings.EqualFold(name, "tags") {
			named = named.With(leaves(section, nil))
		}
	}
	return named, nil
}

// leaves returns the paths that a part of a patch sets or removes.
func leaves(patch json.RawMessage, path []string) (found Tags) {
	for name, value := range members(patch) {
		found = append(found, leaves(value, append(slices.Clip(path), name))...)
	}
	if found == nil && (len(path) > 0 || patch[0] != '{') {
		return Tags{path}
	}
	return found
}

// members returns the members of a JSON object, including repeated names, and nothing for another value.
// It leaves out the members that the hub maintains.
func members(object []byte) iter.Seq2[string, json.RawMessage] {
	return func(yield func(string, json.RawMessage) bool) {
		d := json.NewDecoder(bytes.NewReader(object))
		if first, _ := d.Token(); first != json.Delim('{') {
			return
		}
		for d.More() {
			token, _ := d.Token()
			name, ok := token.(string)
			var value json.RawMessage
			if !ok || d.Decode(&value) != nil || name != "$version" && name != "$metadata" && !yield(name, value) {
				return
			}
		}
	}
}
