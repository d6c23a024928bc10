package refdocs

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestReferencePageOfAdminRoutes(t *testing.T) {
	api, err := ReadAPI(os.DirFS("../../../api/openapi"))
	if err != nil {
		t.Fatal(err)
	}
	Check(t, "../../../docs/reference/admin-routes.md", *update, Header("Method", "Path", "Right", "Summary"), api.Entries())
}

func TestARouteShowsItsParametersAndBody(t *testing.T) {
	api, err := ReadAPI(fstest.MapFS{
		"a.json": {Data: []byte(`{"components": {
			"parameters": {"n": {"name": "n", "in": "query", "description": "Count.", "schema": {"minimum": 1, "maximum": 9}}},
			"schemas": {"Tree": {"required": ["kind"], "properties": {
				"kind": {"enum": ["oak", "elm"]}, "children": {"items": {"$ref": "#/components/schemas/Tree"}}}}}}}`)},
		"b.json": {Data: []byte(`{"paths": {"/trees/{id}": {"parameters": [{"$ref": "#/components/parameters/n"}], "put": {
			"x-gemello-right": "operate", "tags": ["Trees"], "summary": "Plant a tree",
			"requestBody": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Tree"}}}}}}}}`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	entries := api.Entries()
	for _, want := range []string{
		"| PUT | [`/trees/{id}`](#put-treesid) | operate | Plant a tree |", "| `n` | 1 to 9 | Count. |",
		"| `kind` (required) | `oak`, `elm` |", "| `children[].*` |  | The same fields as the body of",
	} {
		if got := entries[0].Text + entries[1].Text; !strings.Contains(got, want) {
			t.Errorf("%s is missing from:\n%s", want, got)
		}
	}
}

func TestARouteWithoutARightIsAnError(t *testing.T) {
	_, err := ReadAPI(fstest.MapFS{"a.json": {Data: []byte(`{"paths": {"/a": {"get": {"tags": ["A"], "summary": "A"}}}}`)}})
	if err == nil || !strings.Contains(err.Error(), "x-gemello-right") {
		t.Errorf("got %v", err)
	}
}

// test/surface records the status that a running hub returns to each role on each route.
func TestDocumentedRightsMatchWhatAHubEnforces(t *testing.T) {
	api, err := ReadAPI(os.DirFS("../../../api/openapi"))
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := os.ReadFile("../../../test/surface/testdata/routes.txt")
	if err != nil {
		t.Fatal(err)
	}
	refusedRoles := map[string]int{"none": 0, "signed-in": 0, "read-topics": 0, "read-hub": 1, "operate": 2, "administer": 3}
	for _, o := range api.Operations {
		if !strings.HasPrefix(o.Path, "/api/v1/") {
			continue // probes and profiles are not recorded
		}
		_, rest, found := strings.Cut(string(recorded), o.Method+" "+o.Path+" ")
		statuses, _, _ := strings.Cut(rest, " gateway=")
		if o.Right == "read-topics" { // the limited viewer's status depends on the topic
			_, statuses, _ = strings.Cut(statuses, " ")
		}
		if want, known := refusedRoles[o.Right]; !found || !known || strings.Count(statuses, "=403") != want {
			t.Errorf("%s %s has the x-gemello-right %q, but the recorded statuses are %q", o.Method, o.Path, o.Right, statuses)
		}
	}
}
