package api

import (
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"

	"github.com/gemello/gemello/api/rest"
)

// openAPIParts describe the admin API to programs (OpenAPI 3.1): document.json what all
// requests have in common, each other file the paths and schemas of one area. Tests hold
// them against the routes and against every answer of the package's other tests.
//
//go:embed openapi/*.json
var openAPIParts embed.FS

// openAPIDocument returns the joined parts. All nodes of a process share the bytes.
var openAPIDocument = sync.OnceValues(joinOpenAPIParts)

func joinOpenAPIParts() ([]byte, error) {
	files, err := openAPIParts.ReadDir("openapi")
	if err != nil {
		return nil, err
	}
	document := map[string]any{}
	for _, f := range files {
		text, err := openAPIParts.ReadFile("openapi/" + f.Name())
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

func (a *Admin) openAPI(_ context.Context, c *rest.Call) error {
	return c.Reply(http.StatusOK, a.document)
}

// OpenAPI returns the description of the admin API in JSON. The caller must not change the bytes.
func (a *Admin) OpenAPI() []byte { return a.document }
