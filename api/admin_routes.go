package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
)

// adminRoute is a resource of the admin API. In its path, which is below /api/v1,
// {…} stands for any segment; other segments have no case. missing says that the node
// was built without the party it needs. The parts of openapi describe each route to clients.
type adminRoute struct {
	path    string
	missing bool
	methods map[string]adminOperation
}

// adminOperation is what a method and path stand for.
type adminOperation struct {
	name   string // label of the metrics
	handle func(context.Context, *call) error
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

// allProbes are the paths that need no token.
func (a *Admin) allProbes() map[string]http.Handler {
	health := Probes{a.o.Health}
	probes := map[string]http.Handler{
		"livez":   http.HandlerFunc(health.Livez),
		"readyz":  http.HandlerFunc(health.Readyz),
		"healthz": http.HandlerFunc(health.Healthz),
	}
	if a.o.Metrics != nil {
		probes["metrics"] = a.o.Metrics
	}
	return probes
}

// allRoutes is the table of /api/v1. A fixed segment stands before one that takes any
// text in its place.
func (a *Admin) allRoutes() []adminRoute {
	type methods = map[string]adminOperation
	var (
		noHub            = a.o.Hub == nil
		noMoves          = noHub || a.o.Moves == nil
		noHistories      = a.o.Histories == nil
		noFilters        = a.o.IPFilters == nil
		noRouting        = a.o.Routing == nil
		noPolicies       = a.o.PolicyStore == nil
		noIndexes        = a.o.Indexes == nil
		noCommands       = a.o.Commands == nil
		noMethods        = a.o.Methods == nil
		noJobs           = a.o.Jobs == nil
		noConfigurations = a.o.Configurations == nil
		noTopics         = a.o.Topics == nil
	)
	commands := methods{
		"GET":    {"list_commands", a.listCommands},
		"POST":   {"send_command", a.sendCommand},
		"DELETE": {"purge_commands", a.purgeCommands},
	}
	deleteRouting := methods{"DELETE": {"delete_routing", a.deleteRouting}}
	return slices.Concat(a.sessionRoutes(), a.liveRoutes(), a.topicRoutes(), a.pipelineRoutes(), a.figureRoutes(), a.fileRoutes(), []adminRoute{
		{"openapi.json", false, methods{"GET": {"openapi", a.openAPI}}},
		{"status", a.o.Status == nil, methods{"GET": {"status", a.status}}},
		{"ca", a.o.Authority == nil, methods{"GET": {"get_ca", a.getCA}}},
		{"cluster", a.o.Cluster == nil, methods{"GET": {"cluster", a.cluster}}},
		{"cluster/nodes/{node}", a.o.Roster == nil, methods{"DELETE": {"forget_node", a.forgetNode}}},
		{"node/drain", a.o.Drain == nil, methods{"POST": {"drain_node", a.drainNode}}},
		{"connection-string", noHub, methods{"GET": {"connection_string", a.connectionString}}},
		{"export", noMoves, methods{"GET": {"export_devices", a.exportDevices}}},
		{"import", noMoves, methods{"POST": {"import_devices", a.importDevices}}},
		{"backup", a.o.Backups == nil, methods{"GET": {"backup", a.backup}}},
		{"audit", noTopics || a.o.AuditTopic == "", methods{"GET": {"audit", a.auditTrail}}},
		{"query", noHub || a.o.Queries == nil, methods{"POST": {"query", a.query}}},

		{"devices", noHub, methods{"GET": {"list_devices", a.listDevices}}},
		{"devices/{device}", noHub, methods{
			"GET":    {"get_device", a.getDevice},
			"PUT":    {"put_device", a.putDevice},
			"DELETE": {"delete_device", a.deleteDevice},
		}},
		{"devices/{device}/commands", noCommands, commands},
		{"devices/{device}/modules", noHub, methods{"GET": {"list_modules", a.listModules}}},
		{"devices/{device}/modules/{module}", noHub, methods{
			"GET":    {"get_module", a.getDevice},
			"PUT":    {"put_module", a.putDevice},
			"DELETE": {"delete_module", a.deleteDevice},
		}},
		{"devices/{device}/modules/{module}/commands", noCommands, commands},

		{"twins/{device}", noHub, methods{
			"GET":   {"get_twin", a.getTwin},
			"PATCH": {"patch_twin", a.patchTwin},
			"PUT":   {"replace_twin", a.patchTwin},
		}},
		{"twins/{device}/history", noHistories, methods{"GET": {"twin_history", a.twinHistory}}},
		{"twins/{device}/diff", noHistories, methods{"GET": {"twin_diff", a.twinDiff}}},
		{"twins/{device}/methods", noMethods, methods{"POST": {"invoke_method", a.invokeMethod}}},
		{"twins/{device}/modules/{module}", noHub, methods{
			"GET":   {"get_module_twin", a.getTwin},
			"PATCH": {"patch_module_twin", a.patchTwin},
			"PUT":   {"replace_module_twin", a.patchTwin},
		}},
		{"twins/{device}/modules/{module}/methods", noMethods, methods{"POST": {"invoke_module_method", a.invokeMethod}}},

		{"jobs", noJobs, methods{"GET": {"list_jobs", a.listJobs}}},
		{"jobs/{job}", noJobs, methods{
			"GET": {"get_job", a.getJob},
			"PUT": {"create_job", a.createJob},
		}},
		{"jobs/{job}/cancel", noJobs, methods{"POST": {"cancel_job", a.cancelJob}}},

		{"configurations", noConfigurations, methods{"GET": {"list_configurations", a.listConfigurations}}},
		{"configurations/testQueries", noConfigurations, methods{"POST": {"test_configuration_queries", testConfigurationQueries}}},
		{"configurations/{configuration}", noConfigurations, methods{
			"GET":    {"get_configuration", a.getConfiguration},
			"PUT":    {"put_configuration", a.putConfiguration},
			"DELETE": {"delete_configuration", a.deleteConfiguration},
		}},

		{"indexes", noIndexes, methods{"GET": {"list_indexes", a.listIndexes}}},
		{"indexes/{path}", noIndexes, methods{
			"PUT":    {"create_index", a.createIndex},
			"DELETE": {"drop_index", a.dropIndex},
		}},

		{"policies", noPolicies, methods{"GET": {"list_policies", a.listPolicies}}},
		{"policies/{policy}", noPolicies, methods{
			"GET":    {"get_policy", a.getPolicy},
			"PUT":    {"put_policy", a.putPolicy},
			"DELETE": {"delete_policy", a.deletePolicy},
		}},
		{"policies/{policy}/regenerate", noPolicies, methods{"POST": {"rotate_policy", a.rotatePolicy}}},

		{"ip-filter", noFilters, methods{
			"GET": {"get_ip_filter", a.getIPFilter},
			"PUT": {"put_ip_filter", a.putIPFilter},
		}},

		{"routing", noRouting, methods{
			"GET":   {"get_routing", a.getRouting},
			"PATCH": {"apply_routing", a.applyRouting},
		}},
		{"routing/test", noRouting, methods{"POST": {"test_routing", a.testRouting}}},
		{"routing/routes/{name}", noRouting, deleteRouting},
		{"routing/enrichments/{key}", noRouting, deleteRouting},
		{"routing/webhooks/{name}", noRouting, deleteRouting},
	})
}
