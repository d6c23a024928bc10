package manifest

import (
	"math"
	"time"
)

// MaxRoutes is the most routes in one deployment.
const MaxRoutes = 256

// DefaultPriority is the priority of a route that names none. It comes after 9, the lowest that a
// route can name, so there are DefaultPriority+1 priorities.
const DefaultPriority = 10

// Hub is the desired state of $edgeHub.
type Hub struct {
	SchemaVersion string
	Routes        []Route // ordered by name
	// TTL is storeAndForwardConfiguration.timeToLiveSecs. Zero means that messages never expire.
	TTL time.Duration
	// MaxStoreBytes is storeAndForwardConfiguration.storeLimits.maxSizeBytes, or 0 if it is absent.
	MaxStoreBytes int64
}

// ParseHub reads the desired properties of $edgeHub. The error has the code 417 if they hold no
// deployment, 412 if the schema version is unknown, and 400 otherwise.
func ParseHub(desired []byte) (Hub, error) {
	o, err := document(HubID, desired, "routes", "storeAndForwardConfiguration")
	if err != nil {
		return Hub{}, err
	}
	var h Hub
	if h.SchemaVersion, err = o.schema(HubID, "1.0", "1.1", "1.2"); err != nil {
		return Hub{}, err
	}
	store := o.object("storeAndForwardConfiguration")
	h.TTL = timeToLive(store, 0)
	h.MaxStoreBytes = store.object("storeLimits").integer("maxSizeBytes", 0, math.MaxInt64, 0)
	routes := o.object("routes")
	if *o.err != nil {
		return Hub{}, *o.err
	}
	names := routes.names()
	if len(names) > MaxRoutes {
		return Hub{}, Unreadable("the deployment has %d routes; at most %d are allowed", len(names), MaxRoutes)
	}
	for _, name := range names {
		r, err := parseRouteEntry(routes.members[name], h.TTL)
		if err != nil {
			return Hub{}, &Error{Code: CodeUnreadable, Route: name, Cause: err.Error()}
		}
		r.Name = name
		h.Routes = append(h.Routes, r)
	}
	return h, nil
}

// timeToLive reads timeToLiveSecs. As in Azure, 0 asks for the default and -1 for no expiry.
func timeToLive(o object, otherwise time.Duration) time.Duration {
	switch seconds := o.integer("timeToLiveSecs", -1, math.MaxUint32, 0); seconds {
	case 0:
		return otherwise
	case -1:
		return 0
	default:
		return time.Duration(seconds) * time.Second
	}
}

// parseRouteEntry reads a route in either form: its text, or an object with the text in "route".
func parseRouteEntry(v any, ttl time.Duration) (Route, error) {
	o := object{err: new(error)}
	switch v := v.(type) {
	case string:
		o.members = map[string]any{"route": v}
	case map[string]any:
		o.members = v
	default:
		return Route{}, Unreadable(`a route must be a string, or an object with the member "route"`)
	}
	text, priority, ttl := o.text("route"), o.integer("priority", 0, 9, DefaultPriority), timeToLive(o, ttl)
	if *o.err != nil {
		return Route{}, *o.err
	}
	r, err := ParseRoute(text)
	r.Priority, r.TTL = int(priority), ttl
	return r, err
}
