package conditions

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/users"
)

const (
	maxBody = 64 << 10
	// searchTime bounds a check, because proving that no twin has a field scans the whole fleet.
	searchTime = 3 * time.Second
	// sampleSize is the number of messages, or of twins, that a route is compared with.
	sampleSize = 200
)

// The kinds of conditions.
const (
	Target     = "target"     // of a job, campaign or configuration
	Deployment = "deployment" // the target of an automatic deployment, which selects only edge gateways
	Confirm    = "confirm"    // what the twins must match after a campaign's update, but need not match yet
	Query      = "query"      // a whole device query
	Route      = "route"      // of a route of device messages
	EventRoute = "eventRoute" // of a route with any other source
)

// Request is a condition to check.
type Request struct {
	Kind      string `json:"kind"`
	Condition string `json:"condition"`
}

// Response has the warnings about a condition.
type Response struct {
	Warnings []string `json:"warnings"`
}

// Twins runs device queries.
type Twins interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
}

// Checker compares conditions with a hub's data. If a field is nil, the route returns 501.
type Checker struct {
	Twins Twins
	// TwinsOf returns the twins that the limited user of a call can see.
	TwinsOf func(*rest.Call) Twins
	// Recent visits the newest n device messages.
	Recent func(ctx context.Context, n int, visit func(properties device.Bag, body []byte)) error
}

// Routes returns the route of the check.
func Routes(c Checker) []rest.Route {
	return []rest.Route{{Method: "POST", Path: "conditions/check", Name: "check_condition", Right: users.ReadHub, Group: rest.Filtered, Missing: c.Twins == nil || c.Recent == nil, Handle: c.handle}}
}

func (c Checker) handle(ctx context.Context, call *rest.Call) error {
	var r Request
	if err := call.Decode(maxBody, &r); err != nil {
		return err
	}
	if call.Group != nil {
		if c.TwinsOf == nil || r.Kind == Route || r.Kind == EventRoute {
			return fmt.Errorf("%w: routes concern the whole hub, and user %q is limited to a group of devices; ask an admin", rest.ErrForbidden, call.User.Name)
		}
		c.Twins = c.TwinsOf(call)
	}
	// The response reports no log position, which a command would confuse with that of its own write.
	ctx, cancel := context.WithTimeout(device.WithPositions(ctx, &device.Positions{}), searchTime)
	defer cancel()
	found, err := c.check(ctx, r)
	if err != nil {
		return err
	}
	return call.Reply(http.StatusOK, rest.Marshal(Response{append([]string{}, found...)}))
}

// inspection is the check of one condition.
type inspection struct {
	Checker
	incomplete bool // reading the twins or the messages failed or ran out of time
}

func (c Checker) check(ctx context.Context, r Request) ([]string, error) {
	i := inspection{Checker: c}
	warnings, err := i.run(ctx, r)
	if i.incomplete {
		warnings = append(warnings, "the condition is valid, but could not be fully checked against the twins or recent messages; the hub may be busy, or have too many twins to search in time")
	}
	return warnings, err
}

func (c *inspection) run(ctx context.Context, r Request) ([]string, error) {
	parse := query.ParseCondition
	switch r.Kind {
	case Route, EventRoute:
		route, err := query.ParseRoute(r.Condition)
		if err != nil {
			return nil, err
		}
		return c.checkRoute(ctx, route, r.Kind == Route), nil
	case Query:
		parse = query.Parse
	case Deployment:
		parse = query.ParseTarget
	case Target, Confirm:
	default:
		return nil, fmt.Errorf("%w: the condition's kind must be target, deployment, confirm, query, route or eventRoute, not %.40q", device.ErrArgument, r.Kind)
	}
	q, err := parse(r.Condition)
	if err != nil || q.From == query.Jobs || r.Kind == Query && q.Where == nil && q.OrderBy == nil {
		return nil, err
	}
	return c.checkTwins(ctx, q, r.Kind), nil
}

// distinct returns the first use of each path, up to a number that keeps the check cheap.
func distinct(uses []query.Use) (first []query.Use) {
	const maxPaths = 20
	for _, u := range uses {
		if i := slices.IndexFunc(first, func(f query.Use) bool { return slices.Equal(f.Steps, u.Steps) }); i >= 0 {
			first[i].AsNumber = first[i].AsNumber || u.AsNumber
		} else if len(first) < maxPaths {
			first = append(first, u)
		}
	}
	return first
}
