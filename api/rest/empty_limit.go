package rest

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/gemello/gemello/device"
)

// checkLimits refuses a body that has null or a blank text for a field with the tag limit:"nonempty". Such a
// value is usually an unset variable, and would be decoded like an absent field, which means no limit.
func checkLimits(body []byte, into any) error {
	for _, path := range limitPaths(reflect.TypeOf(into).Elem()) {
		if isBlankAt(body, path) {
			return fmt.Errorf("%w: the field %q is empty, so it would limit nothing; give it a value, or omit it if you want no limit", device.ErrArgument, strings.Join(path, "."))
		}
	}
	return nil
}

// limitPaths returns the JSON names that lead to the limits of a struct and of its nested structs.
func limitPaths(t reflect.Type) (paths [][]string) {
	if t.Kind() != reflect.Struct {
		return nil
	}
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Tag.Get("limit") == "nonempty" {
			paths = append(paths, []string{name})
		}
		for _, path := range limitPaths(f.Type) {
			if !f.Anonymous {
				path = append([]string{name}, path...)
			}
			paths = append(paths, path)
		}
	}
	return paths
}

func isBlankAt(value []byte, path []string) bool {
	if len(path) == 0 {
		var text string
		return json.Unmarshal(value, &text) == nil && strings.TrimSpace(text) == ""
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal(value, &members) // another kind of value has no members
	for name, member := range members {
		if strings.EqualFold(name, path[0]) && isBlankAt(member, path[1:]) {
			return true
		}
	}
	return false
}
