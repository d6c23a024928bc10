package openapi

import (
	"embed"
	"encoding/json"
	"fmt"
	"sync"
)

//go:embed *.json
var parts embed.FS

var joined = sync.OnceValues(joinParts)

// Document returns the whole description in JSON. The caller must not change the bytes.
func Document() ([]byte, error) { return joined() }

func joinParts() ([]byte, error) {
	files, err := parts.ReadDir(".")
	if err != nil {
		return nil, err
	}
	document := map[string]any{}
	for _, f := range files {
		text, err := parts.ReadFile(f.Name())
		if err != nil {
			return nil, err
		}
		var part map[string]any
		if err := json.Unmarshal(text, &part); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name(), err)
		}
		if err := joinObjects(document, part); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name(), err)
		}
	}
	return json.Marshal(document)
}

// joinObjects adds what another object has, down to members that are none.
func joinObjects(into, from map[string]any) error {
	for name, value := range from {
		old, there := into[name]
		if !there {
			into[name] = value
			continue
		}
		a, ok := old.(map[string]any)
		b, too := value.(map[string]any)
		if !ok || !too {
			return fmt.Errorf("%q is defined twice in the OpenAPI description", name)
		}
		if err := joinObjects(a, b); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}
