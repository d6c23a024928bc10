package api

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

// adminRoute is a resource of the admin API. In its path, which is below /api/v1,
// {…} stands for any segment; other segments have no case. missing says that the node
// was built without the party it needs. The parts of openapi describe each route to clients.
type adminRoute struct {
	path    string
	missing bool
	methods map[string]adminOperation
}

// adminOperation is what a method and path stand for. Admin.Permit checks its right.
type adminOperation struct {
	name   string // label of the metrics
	right  users.Right
	handle func(context.Context, *rest.Call) error
}

// route is the first one that a path fits, nil if there is none.
func (a *Admin) route(path []string) *adminRoute {
	for i := range a.routes {
		if a.routes[i].fits(path) {
			return &a.routes[i]
		}
	}
	return nil
}

func (r *adminRoute) fits(path []string) bool {
	n := 0
	for segment := range strings.SplitSeq(r.path, "/") {
		if n == len(path) || segment[0] != '{' && !strings.EqualFold(segment, path[n]) {
			return false
		}
		n++
	}
	return n == len(path)
}

// Routes lists the operations of /api/v1. Their paths are in the order in which a request tries them.
func (a *Admin) Routes() []rest.Route {
	var list []rest.Route
	for _, r := range a.routes {
		for _, method := range slices.Sorted(maps.Keys(r.methods)) {
			o := r.methods[method]
			list = append(list, rest.Route{Method: method, Path: r.path, Name: o.name, Right: o.right, Group: a.groupOf[o.name]})
		}
	}
	return list
}

// allProbes are the paths that need no token.
func (a *Admin) allProbes() map[string]http.Handler {
	health := Probes{a.o.Health}
	probes := map[string]http.Handler{
		"livez":   http.HandlerFunc(health.Livez),
		"readyz":  http.HandlerFunc(health.Readyz),
		"healthz": http.HandlerFunc(health.Healthz),
	}
	if a.o.Metrics != nil && a.o.OpenMetrics {
		probes["metrics"] = a.o.Metrics
	}
	return probes
}

// allRoutes is the table of /api/v1. A fixed segment stands before one that takes any
// text in its place.
func (a *Admin) allRoutes(mounted []rest.Route) []adminRoute {
	type methods = map[string]adminOperation
	var (
		noHub            = a.o.Hub == nil
		noMoves          = noHub || a.o.Moves == nil
		noHistories      = a.o.Histories == nil
		noFilters        = a.o.IPFilters == nil
		noPolicies       = a.o.PolicyStore == nil
		noIndexes        = a.o.Indexes == nil
		noCommands       = a.o.Commands == nil
		noMethods        = a.o.Methods == nil
		noJobs           = a.o.Jobs == nil
		noConfigurations = a.o.Configurations == nil
		noTopics         = a.o.Topics == nil
	)
	commands := methods{
		"GET":    {"list_commands", users.ReadHub, a.listCommands},
		"POST":   {"send_command", users.Operate, a.sendCommand},
		"DELETE": {"purge_commands", users.Operate, a.purgeCommands},
	}
	return joinRoutes(slices.Concat(a.liveRoutes(), a.topicRoutes(), a.figureRoutes(), a.fileRoutes(), mount(mounted), []adminRoute{
		{"openapi.json", false, methods{"GET": {"openapi", users.SignedIn, a.openAPI}}},
		{"status", a.o.Status == nil, methods{"GET": {"status", users.ReadHub, a.status}}},
		{"health", false, methods{"GET": {"health", users.ReadHub, a.health}}},
		{"ca", a.o.Authority == nil, methods{"GET": {"get_ca", users.SignedIn, a.getCA}}},
		{"cluster", a.o.Cluster == nil, methods{"GET": {"cluster", users.ReadHub, a.cluster}}},
		{"cluster/nodes/{node}", a.o.Roster == nil, methods{"DELETE": {"forget_node", users.Administer, a.forgetNode}}},
		{"node/drain", a.o.Drain == nil, methods{"POST": {"drain_node", users.Administer, a.drainNode}}},
		{"connection-string", noHub, methods{"GET": {"connection_string", users.Administer, a.connectionString}}},
		{"export", noMoves, methods{"GET": {"export_devices", users.Administer, a.exportDevices}}},
		{"import", noMoves, methods{"POST": {"import_devices", users.Administer, a.importDevices}}},
		{"backup", a.o.Backups == nil, methods{"GET": {"backup", users.Administer, a.backup}}},
		{"audit", noTopics || a.o.AuditTopic == "", methods{"GET": {"audit", users.Administer, a.auditTrail}}},
		{"query", noHub || a.o.Queries == nil, methods{"POST": {"query", users.ReadHub, a.query}}},

		{"devices", noHub, methods{"GET": {"list_devices", users.ReadHub, a.listDevices}}},
		{"devices/{device}", noHub, methods{
			"GET":    {"get_device", users.ReadHub, a.getDevice},
			"PUT":    {"put_device", users.Operate, a.putDevice},
			"DELETE": {"delete_device", users.Operate, a.deleteDevice},
		}},
		{"devices/{device}/commands", noCommands, commands},
		{"devices/{device}/events", noHub || noTopics, methods{"GET": {"device_events", users.ReadHub, a.deviceEvents}}},
		{"devices/{device}/latest", a.o.Latest == nil, methods{"GET": {"get_latest", users.ReadHub, a.getLatest}}},
		{"devices/{device}/modules", noHub, methods{"GET": {"list_modules", users.ReadHub, a.listModules}}},
		{"devices/{device}/modules/{module}", noHub, methods{
			"GET":    {"get_module", users.ReadHub, a.getDevice},
			"PUT":    {"put_module", users.Operate, a.putDevice},
			"DELETE": {"delete_module", users.Operate, a.deleteDevice},
		}},
		{"devices/{device}/modules/{module}/commands", noCommands, commands},

		{"twins/{device}", noHub, methods{
			"GET":   {"get_twin", users.ReadHub, a.getTwin},
			"PATCH": {"patch_twin", users.Operate, a.patchTwin},
			"PUT":   {"replace_twin", users.Operate, a.patchTwin},
		}},
		{"twins/{device}/history", noHistories, methods{"GET": {"twin_history", users.ReadHub, a.twinHistory}}},
		{"twins/{device}/diff", noHistories, methods{"GET": {"twin_diff", users.ReadHub, a.twinDiff}}},
		{"twins/{device}/methods", noMethods, methods{"POST": {"invoke_method", users.Operate, a.invokeMethod}}},
		{"twins/{device}/modules/{module}", noHub, methods{
			"GET":   {"get_module_twin", users.ReadHub, a.getTwin},
			"PATCH": {"patch_module_twin", users.Operate, a.patchTwin},
			"PUT":   {"replace_module_twin", users.Operate, a.patchTwin},
		}},
		{"twins/{device}/modules/{module}/methods", noMethods, methods{"POST": {"invoke_module_method", users.Operate, a.invokeMethod}}},

		{"jobs", noJobs, methods{"GET": {"list_jobs", users.ReadHub, a.listJobs}}},
		{"jobs/{job}", noJobs, methods{
			"GET": {"get_job", users.ReadHub, a.getJob},
			"PUT": {"create_job", users.Operate, a.createJob},
		}},
		{"jobs/{job}/cancel", noJobs, methods{"POST": {"cancel_job", users.Operate, a.cancelJob}}},

		{"configurations", noConfigurations, methods{"GET": {"list_configurations", users.ReadHub, a.listConfigurations}}},
		{"configurations/testQueries", noConfigurations, methods{"POST": {"test_configuration_queries", users.ReadHub, testConfigurationQueries}}},
		{"configurations/{configuration}", noConfigurations, methods{
			"GET":    {"get_configuration", users.ReadHub, a.getConfiguration},
			"PUT":    {"put_configuration", users.Operate, a.putConfiguration},
			"DELETE": {"delete_configuration", users.Operate, a.deleteConfiguration},
		}},

		{"indexes", noIndexes, methods{"GET": {"list_indexes", users.ReadHub, a.listIndexes}}},
		{"indexes/{path}", noIndexes, methods{
			"PUT":    {"create_index", users.Operate, a.createIndex},
			"DELETE": {"drop_index", users.Operate, a.dropIndex},
		}},

		{"policies", noPolicies, methods{"GET": {"list_policies", users.Administer, a.listPolicies}}},
		{"policies/{policy}", noPolicies, methods{
			"GET":    {"get_policy", users.Administer, a.getPolicy},
			"PUT":    {"put_policy", users.Administer, a.putPolicy},
			"DELETE": {"delete_policy", users.Administer, a.deletePolicy},
		}},
		{"policies/{policy}/regenerate", noPolicies, methods{"POST": {"rotate_policy", users.Administer, a.rotatePolicy}}},

		{"ip-filter", noFilters, methods{
			"GET": {"get_ip_filter", users.ReadHub, a.getIPFilter},
			"PUT": {"put_ip_filter", users.Administer, a.putIPFilter},
		}},
	}))
}

// mount converts the routes of a part of the admin API that has its own package.
func mount(routes []rest.Route) []adminRoute {
	table := make([]adminRoute, len(routes))
	for i, r := range routes {
		table[i] = adminRoute{r.Path, r.Missing, map[string]adminOperation{r.Method: {r.Name, r.Right, r.Handle}}}
	}
	return table
}

// joinRoutes merges the entries that have the same path, so that different files and packages can
// declare the methods of one resource.
func joinRoutes(routes []adminRoute) []adminRoute {
	var table []adminRoute
	for _, r := range routes {
		i := slices.IndexFunc(table, func(t adminRoute) bool { return t.path == r.path })
		if i < 0 {
			table = append(table, adminRoute{r.path, r.missing, maps.Clone(r.methods)})
			continue
		}
		table[i].missing = table[i].missing || r.missing
		maps.Copy(table[i].methods, r.methods)
	}
	return table
}

func (a *Admin) openAPI(_ context.Context, c *rest.Call) error {
	return c.Reply(http.StatusOK, a.document)
}
