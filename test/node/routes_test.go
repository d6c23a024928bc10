package node

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
)

// lowestLevel says who may call a feature's route. It restates docs/operate/users.md without looking at
// the declared rights. A new route is for admins until it is listed here.
func lowestLevel(method, path string) int {
	first, _, _ := strings.Cut(path, "/")
	in := func(word, list string) bool { return slices.Contains(strings.Fields(list), word) }
	switch {
	case in(path, "sql sql/tables/{table} mqtt mqtt/topics mqtt/messages"):
		return apitest.LimitedViewer
	case in(path, "devices/{device}/certificate devices/{device}/revocation history/imports"), method == "DELETE" && path == "devices/{device}/history":
		return apitest.Administrator
	case path == "twins/{device}/periods" && method == "GET":
		return apitest.Viewer
	case in(path, "devices/{device}/history/corrections history/corrections history/corrections/{id} twins/{device}/periods device-sheet"):
		return apitest.Operator
	case in(path, "backups device-ca device-certificates schema-registries sensors") && method == "GET":
		return apitest.Viewer
	case path == "problems":
		return apitest.Viewer
	case first == "problems":
		return apitest.Operator
	case path == "mqtt/clients" && method == "GET":
		return apitest.Viewer
	case in(path, "mqtt/clients mqtt/publish mqtt/retained"):
		return apitest.Operator
	case first == "dashboards" && (method == "PUT" || method == "DELETE"):
		return apitest.Operator
	case in(first, "types type-samples type-suggestion") && method == "GET":
		return apitest.Viewer
	case in(first, "types type-preview"):
		return apitest.Operator
	case in(first, "dashboards dashboard-preview"):
		return apitest.LimitedViewer
	case in(first, "provisioning enrollments enrollment-groups registrations linked-hubs"):
		switch {
		case method == "GET" && !strings.Contains(path, "/keys/"):
			return apitest.Viewer
		case (method == "PUT" || method == "DELETE") && !in(first, "provisioning linked-hubs"):
			return apitest.Operator
		}
	case method == "GET" && in(first, "alarm-rules alarms devices updates campaigns sinks edge history pipelines"), method == "POST" && in(path, "campaign-plan alarms/try"):
		return apitest.Viewer
	case in(first, "alarm-rules alarms devices updates campaigns edge pipelines"):
		return apitest.Operator
	}
	return apitest.Administrator
}

// declaredRoutes returns the admin routes that the features give to a real node, and a client of an API
// that has those routes. That API checks the rights, and then returns 501 instead of calling a handler.
func declaredRoutes(t *testing.T) (routes []rest.Route, client *apitest.AdminClient) {
	t.Helper()
	var opened []*hub.Hooks
	list := features.All(features.Options{})
	for i, f := range list {
		list[i].Open = func(p *hub.Parts) (*hub.Hooks, error) {
			hooks, err := f.Open(p)
			opened = append(opened, hooks)
			return hooks, err
		}
	}
	startNode(t, list)
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(a *api.Admin) []rest.Route {
			for _, hooks := range opened {
				if hooks.AdminRoutes != nil {
					routes = append(routes, hooks.AdminRoutes(a)...)
				}
			}
			for i := range routes {
				routes[i].Missing = true
			}
			return routes
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return routes, apitest.NewAdminClient(t, admin)
}

func TestEveryRouteForEveryRole(t *testing.T) {
	routes, client := declaredRoutes(t)
	client.CheckRights(routes, lowestLevel)
}

func TestTheDocumentHasAllRoutes(t *testing.T) {
	_, client := declaredRoutes(t)
	there := map[string]bool{}
	for _, r := range client.API.Routes() {
		there[r.Method+" /api/v1/"+r.Path] = true
	}
	for _, route := range client.Documented() {
		if strings.Contains(route, " /api/v1/") && !there[route] {
			t.Errorf("openapi.json has %s, which is no route", route)
		}
		delete(there, route)
	}
	for _, route := range slices.Sorted(maps.Keys(there)) {
		t.Errorf("openapi.json lacks %s", route)
	}
}
