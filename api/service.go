package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// ServiceOptions says what a Service works with.
type ServiceOptions struct {
	Hub     Hub
	Methods Methods // nil: direct methods are answered with 501
	// Configurations are answered with 501 when it is nil.
	Configurations Configurations
	Jobs           Jobs        // nil: jobs are answered with 501
	Commands       Commands    // nil: commands and their feedback are answered with 501
	Files          FileNotices // nil: notices of files are answered with 501
	BlobJobs       BlobJobs    // nil: imports and exports through blobs are answered with 501
	Policies       Policies
	Queries        Queries     // nil: queries are answered with 501
	Live           LiveQueries // nil: live queries are answered with 501
	// Routes returns the resources that the node's features add. It may be nil.
	Routes func(rest.Guard) []rest.ServiceRoutes
	Sealer *credential.Sealer
	// Hostnames are the names of this hub that SAS audiences may carry.
	Hostnames []string
	// Skew is how long after its end a token is still accepted; zero: not at all.
	Skew time.Duration
	// Throttle counts operations; nil: they are not limited.
	Throttle Throttle
	// Pools lists the limits that the policies share. It may be nil.
	Pools *share.Registry
	// Accepts says whether an address may use the interface; nil: all may.
	Accepts    func(netip.Addr) bool
	Now        func() time.Time      // nil: time.Now
	Random     io.Reader             // nil: crypto/rand; makes keys and ids, used from many goroutines
	Timeout    time.Duration         // of one call on the hub; zero: 30 s
	Trouble    func() error          // why the node can't write, nil while it can; nil: not known
	Logger     *slog.Logger          // nil: discard
	Registerer prometheus.Registerer // nil: metrics are not exposed
}

// Service answers the service REST interface (azure-iot-wire 5). It is an
// http.Handler for the HTTPS listener.
type Service struct {
	rest.Surface
	hub            Hub
	methods        Methods
	commands       Commands
	files          FileNotices
	jobs           Jobs
	blobJobs       BlobJobs
	configurations Configurations
	added          []rest.ServiceRoutes // by features
	open           openCalls
	pools          commonPools
	policies       Policies
	queries        Queries
	live           LiveQueries
	sealer         *credential.Sealer
	hosts          []string
	skew           time.Duration
	throttle       Throttle
	accepts        func(netip.Addr) bool
}

// NewService checks the options and returns the handler.
func NewService(o ServiceOptions) (*Service, error) {
	switch {
	case o.Hub == nil || o.Policies == nil || o.Sealer == nil:
		return nil, errors.New("internal error: the service API was created without one of the required options Hub, Policies and Sealer")
	case len(o.Hostnames) == 0:
		return nil, errors.New("the service API requires a host name to validate SAS tokens against")
	}
	m, err := rest.NewMetrics(o.Registerer, "service")
	if err != nil {
		return nil, fmt.Errorf("cannot register the service API's metrics: %w", err)
	}
	s := &Service{
		Surface: rest.NewSurface(o.Logger, m, o.Now, o.Random, o.Timeout, o.Trouble),
		hub:     o.Hub, methods: o.Methods, commands: o.Commands, files: o.Files, policies: o.Policies, sealer: o.Sealer, skew: o.Skew, queries: o.Queries, live: o.Live, jobs: o.Jobs, blobJobs: o.BlobJobs, configurations: o.Configurations,
		throttle: o.Throttle, accepts: o.Accepts, pools: newCommonPools(o.Pools, "service"),
	}
	if o.Routes != nil {
		s.added = o.Routes(rest.Guard{Authorize: s.authorize, Claims: s.claims, Take: func(n int) error { return s.take(throttle.Registry, n) }})
	}
	for _, h := range o.Hostnames {
		s.hosts = append(s.hosts, strings.ToLower(h))
	}
	return s, nil
}

// ServeHTTP answers one request.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := s.NewCall(w, r)
	s.Answer(c, s.serve, func(f rest.Failure, message string) []byte {
		return s.errorBody(c, f, message)
	})
}

func (s *Service) serve(ctx context.Context, c *rest.Call) error {
	if s.accepts != nil && !s.accepts(c.Remote()) {
		return s.Deny("address")
	}
	o, err := s.route(c)
	if err != nil {
		return err
	}
	c.Operation = o.name
	if err := apiVersion(device.APIVersion(c.R.URL.Query())); err != nil {
		return err
	}
	if err := s.authorize(c, o.right); err != nil {
		return err
	}
	if err := connlimit.Identify(ctx, share.User(c.Audit.Actor)); err != nil {
		return err
	}
	ctx = c.ChargeTo(ctx, share.User(c.Audit.Actor), s.pools.bodies)
	defer c.ReleaseBodies()
	if err := s.take(cost(o.name, c.R.ContentLength)); err != nil {
		return err
	}
	if err := await(ctx, c, s.queries); err != nil {
		return err
	}
	place, err := s.pools.admit(ctx, c)
	if err != nil {
		return err
	}
	defer place.Release()
	return o.handle(ctx, c)
}

// errorBody is an error in the shape that the resource's clients read
// (azure-iot-wire 5.1).
func (s *Service) errorBody(c *rest.Call, f rest.Failure, message string) []byte {
	at := s.Now()
	switch {
	case c.Word(0, "twins") && c.Word(len(c.Path)-1, "methods"):
		return f.Shape2(message, c.RequestID, at)
	case c.Word(0, "digitaltwins"), s.addedRoutes(c) != nil:
		return f.Shape3(message, c.RequestID, at)
	}
	return f.Shape1(message, c.RequestID, at)
}

// addedRoutes returns the routes of the feature that a call belongs to, or nil.
func (s *Service) addedRoutes(c *rest.Call) rest.ServiceRoutes {
	for _, routes := range s.added {
		if routes.Handles(c) {
			return routes
		}
	}
	return nil
}

// operation is what a method and path stand for.
type operation struct {
	name   string
	right  credential.Permission
	handle func(context.Context, *rest.Call) error
}

// route finds the operation of a request. Fixed words are compared without case.
func (s *Service) route(c *rest.Call) (operation, error) {
	method := c.R.Method
	if method == http.MethodPost {
		if m := c.R.Header.Get("X-HTTP-Method-Override"); strings.EqualFold(m, http.MethodPatch) {
			method = http.MethodPatch
		}
	}
	type methods map[string]operation
	var allowed methods
	switch {
	case len(c.Path) == 1 && c.Word(0, "devices"):
		allowed = methods{
			http.MethodGet:  {"list_devices", credential.RegistryRead, s.listDevices},
			http.MethodPost: {"bulk_devices", credential.RegistryWrite, s.bulkDevices},
		}
	case len(c.Path) == 2 && c.Word(0, "devices") && c.Word(1, "query") && method == http.MethodPost:
		allowed = methods{http.MethodPost: {"query", credential.ServiceConnect, s.query}}
	case len(c.Path) == 2 && c.Word(0, "devices"):
		allowed = methods{
			http.MethodGet:    {"get_device", credential.RegistryRead, s.getDevice},
			http.MethodPut:    {"put_device", credential.RegistryWrite, s.putDevice},
			http.MethodDelete: {"delete_device", credential.RegistryWrite, s.deleteDevice},
		}
	case len(c.Path) == 2 && c.Word(0, "twins"):
		allowed = methods{
			http.MethodGet:   {"get_twin", credential.ServiceConnect, s.getTwin},
			http.MethodPatch: {"patch_twin", credential.ServiceConnect, s.patchTwin},
			http.MethodPut:   {"replace_twin", credential.ServiceConnect, s.patchTwin},
		}
	case c.Word(0, "digitaltwins"):
		if allowed = s.digitalTwins(c); allowed == nil {
			return operation{}, rest.ErrRoute
		}
	case len(c.Path) == 3 && c.Word(0, "devices") && c.Word(2, "commands"),
		len(c.Path) == 5 && c.Word(0, "devices") && c.Word(2, "modules") && c.Word(4, "commands"):
		allowed = methods{http.MethodDelete: {"purge_commands", credential.ServiceConnect, s.purgeCommands}}
	case isFeedback(c) && len(c.Path) == 3:
		allowed = methods{http.MethodGet: {"receive_feedback", credential.ServiceConnect, s.receiveFeedback}}
	case isFeedback(c) && len(c.Path) == 4:
		allowed = methods{http.MethodDelete: {"complete_feedback", credential.ServiceConnect, s.settleFeedback(device.OutcomeComplete)}}
	case isFeedback(c) && len(c.Path) == 5 && c.Word(4, "abandon"):
		allowed = methods{http.MethodPost: {"abandon_feedback", credential.ServiceConnect, s.settleFeedback(device.OutcomeAbandon)}}
	case isFileNotice(c) && len(c.Path) == 3:
		allowed = methods{http.MethodGet: {"receive_file_notice", credential.ServiceConnect, s.receiveFile}}
	case isFileNotice(c) && len(c.Path) == 4:
		allowed = methods{http.MethodDelete: {"complete_file_notice", credential.ServiceConnect, s.settleFile(device.OutcomeComplete)}}
	case isFileNotice(c) && len(c.Path) == 5 && c.Word(4, "abandon"):
		allowed = methods{http.MethodPost: {"abandon_file_notice", credential.ServiceConnect, s.settleFile(device.OutcomeAbandon)}}
	case len(c.Path) == 3 && c.Word(0, "twins") && c.Word(2, "methods"):
		allowed = methods{http.MethodPost: {"invoke_method", credential.ServiceConnect, s.invokeMethod}}
	case len(c.Path) == 5 && c.Word(0, "twins") && c.Word(2, "modules") && c.Word(4, "methods"):
		allowed = methods{http.MethodPost: {"invoke_module_method", credential.ServiceConnect, s.invokeMethod}}
	case len(c.Path) == 3 && c.Word(0, "devices") && c.Word(2, "modules"):
		allowed = methods{http.MethodGet: {"list_modules", credential.RegistryRead, s.listModules}}
	case len(c.Path) == 4 && c.Word(0, "devices") && c.Word(2, "modules"):
		allowed = methods{
			http.MethodGet:    {"get_module", credential.RegistryRead, s.getDevice},
			http.MethodPut:    {"put_module", credential.RegistryWrite, s.putModule},
			http.MethodDelete: {"delete_module", credential.RegistryWrite, s.deleteDevice},
		}
	case len(c.Path) == 4 && c.Word(0, "twins") && c.Word(2, "modules"):
		allowed = methods{
			http.MethodGet:   {"get_module_twin", credential.ServiceConnect, s.getTwin},
			http.MethodPatch: {"patch_module_twin", credential.ServiceConnect, s.patchTwin},
			http.MethodPut:   {"replace_module_twin", credential.ServiceConnect, s.patchTwin},
		}
	case c.Word(0, "configurations"):
		if allowed = s.configurationRoutes(c); allowed == nil {
			return operation{}, rest.ErrRoute
		}
	case len(c.Path) == 3 && c.Word(0, "devices") && c.Word(2, "applyConfigurationContent"):
		allowed = methods{http.MethodPost: {"apply_configuration_content", credential.RegistryWrite, s.applyContent}}
	case s.addedRoutes(c) != nil:
		allowed = methods{}
		for method, o := range s.addedRoutes(c).Operations(c) {
			allowed[method] = operation{o.Name, o.Right, o.Handle}
		}
		if len(allowed) == 0 {
			return operation{}, rest.ErrRoute
		}
	case c.Word(0, "jobs") && c.Word(1, "v2"):
		if allowed = s.jobRoutes(c); allowed == nil {
			return operation{}, rest.ErrRoute
		}
	case c.Word(0, "jobs"):
		if allowed = s.blobJobRoutes(c); allowed == nil {
			return operation{}, rest.ErrRoute
		}
	case len(c.Path) == 3 && c.Word(0, "devices") && c.Word(1, "keys") && c.Word(2, "regenerate"):
		allowed = methods{http.MethodPost: {"renew_keys", credential.RegistryWrite, s.renewKeys}}
	case len(c.Path) == 4 && c.Word(0, "devices") && c.Word(2, "messages") && c.Word(3, "deviceBound"):
		allowed = methods{http.MethodPost: {"send_command", credential.ServiceConnect, s.sendCommand}}
	case len(c.Path) == 2 && c.Word(0, "statistics") && c.Word(1, "devices"):
		allowed = methods{http.MethodGet: {"device_statistics", credential.RegistryRead, s.deviceStatistics}}
	case len(c.Path) == 2 && c.Word(0, "statistics") && c.Word(1, "service"):
		allowed = methods{http.MethodGet: {"service_statistics", credential.RegistryRead, s.serviceStatistics}}
	default:
		return operation{}, fmt.Errorf("%w: %s", rest.ErrRoute, strings.Join(c.Literal, "/"))
	}
	o, ok := allowed[method]
	if !ok {
		names := make([]string, 0, len(allowed))
		for _, m := range []string{http.MethodGet, http.MethodPut, http.MethodPatch, http.MethodPost, http.MethodDelete} {
			if _, ok := allowed[m]; ok {
				names = append(names, m)
			}
		}
		c.W.Header().Set("Allow", strings.Join(names, ", "))
		return operation{}, fmt.Errorf("%w: %.16q", rest.ErrMethod, method)
	}
	return o, nil
}

// apiVersion refuses a version that is missing or not known.
func apiVersion(v string) error {
	switch {
	case device.KnownAPIVersion(v):
		return nil
	case v == "":
		return fmt.Errorf("%w: add ?api-version=2021-04-12 to the URL", rest.ErrAPIVersion)
	}
	return fmt.Errorf("API version %.32q is not supported; use 2021-04-12%.0w", v, rest.ErrAPIVersion)
}

// authorize checks the SAS token of a policy: signature, expiry, audience and
// right. The client learns no more than that it failed; the metrics tell why.
func (s *Service) authorize(c *rest.Call, right credential.Permission) error {
	token, err := credential.ParseToken(c.R.Header.Get("Authorization"))
	if err != nil {
		return s.Deny("malformed")
	}
	policy, known := s.policies.Policy(token.Policy)
	if token.Policy == "" || !known {
		policy = credential.Policy{}
	}
	which, err := token.Verify(policy.Keys, s.Now(), s.skew)
	switch {
	case errors.Is(err, credential.ErrExpired):
		return s.Deny("expired")
	case err != nil:
		return s.Deny("signature")
	case token.Covers(s.hosts, c.Path...) != nil && token.Covers(s.hosts, c.Literal...) != nil:
		return s.Deny("audience")
	case !policy.Permissions.Has(right):
		return s.Deny("permission")
	}
	c.Audit.Actor, c.Audit.Credential = "policy:"+policy.Name, which
	return nil
}

// claims reports whether the policy that a request names has a right. It does not verify the token.
func (s *Service) claims(c *rest.Call, right credential.Permission) bool {
	token, err := credential.ParseToken(c.R.Header.Get("Authorization"))
	if err != nil {
		return false
	}
	policy, _ := s.policies.Policy(token.Policy)
	return policy.Permissions.Has(right)
}

// refIn reads /devices/{id}[/modules/{mid}…] and its likes under /twins.
func refIn(path []string) (device.Ref, error) {
	ref := device.Ref{Device: path[1]}
	if len(path) >= 4 && strings.EqualFold(path[2], "modules") {
		if ref.Module = path[3]; ref.Module == "" {
			return ref, device.ValidID("")
		}
	}
	return ref, ref.Valid()
}

// forRef calls f with the device or module of the path. Java does not encode
// ids: when the decoded one is unknown and the text as it came is another, that
// one is meant.
func forRef(c *rest.Call, f func(device.Ref) error) error {
	ref, invalid := refIn(c.Path)
	err := invalid
	if err == nil {
		err = f(ref)
	}
	if other, e := refIn(c.Literal); err != nil && e == nil && other != ref && (invalid != nil || isNotFound(err)) {
		if e := f(other); !isNotFound(e) {
			return e
		}
	}
	return err
}

func isNotFound(err error) bool {
	return errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound)
}
