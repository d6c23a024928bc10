package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/users"
)

// Permit returns an error unless the user of a call has a right and may read the topics. Routes,
// the calls that a live page makes, live feeds and the inputs of pipelines all go through Permit.
func (a *Admin) Permit(c *rest.Call, right users.Right, topics ...string) error {
	return a.countRefusal(CheckRights(a.o.HubName, c.User, right, topics...))
}

// PermitInGroup is like [Admin.Permit], but also accepts a user who has the right only for a group of
// devices. The caller must apply c.Group.
func (a *Admin) PermitInGroup(c *rest.Call, right users.Right, topics ...string) error {
	return a.countRefusal(CheckRightsInGroup(a.o.HubName, c.User, right, topics...))
}

func (a *Admin) countRefusal(err error) error {
	if err != nil {
		a.Metrics.Denied.WithLabelValues("permission").Inc()
	}
	return err
}

// CheckRights is like [Admin.Permit], but counts no refusal. It is for work that outlasts a request, and
// for a list that leaves out what the user may not read.
func CheckRights(hub string, u users.User, right users.Right, topics ...string) error {
	if u.MayInGroup(right) && !u.May(right) {
		return closedToLimited(u)
	}
	return CheckRightsInGroup(hub, u, right, topics...)
}

func closedToLimited(u users.User) error {
	return fmt.Errorf("%w: this request concerns the whole hub, and user %q is limited to a group of devices; ask an admin", rest.ErrForbidden, u.Name)
}

// CheckRightsInGroup is like [Admin.PermitInGroup], but counts no refusal.
func CheckRightsInGroup(hub string, u users.User, right users.Right, topics ...string) error {
	closed := slices.IndexFunc(topics, func(topic string) bool { return !u.MayRead(hub, topic) })
	var err error
	switch {
	case !u.MayInGroup(right) && right == users.ReadHub:
		err = fmt.Errorf("%w: user %q can only read the topics %s; ask an admin for access", rest.ErrForbidden, u.Name, strings.Join(u.Topics, ", "))
	case !u.MayInGroup(right) && right == users.Operate:
		err = fmt.Errorf("%w: this request requires the operator or admin role, and user %q has the %s role", rest.ErrForbidden, u.Name, u.Role)
	case !u.MayInGroup(right):
		err = fmt.Errorf("%w: this request requires the admin role, and user %q has the %s role", rest.ErrForbidden, u.Name, u.Role)
	case closed >= 0 && u.Limited() && topics[closed] == hub+".events":
		err = fmt.Errorf("%w: user %q cannot read topic %q, because it has the messages of all devices; run gemello history DEVICE or gemello sql to read the messages of your group", rest.ErrForbidden, u.Name, topics[closed])
	case closed >= 0 && u.MayReadGroupRows(hub, topics[closed]):
		err = fmt.Errorf("%w: user %q cannot read the records of topic %q, which belong to all groups; run gemello sql to read the rows of your group", rest.ErrForbidden, u.Name, topics[closed])
	case closed >= 0:
		err = fmt.Errorf("%w: user %q cannot read topic %.250q; run gemello topic list to see the available topics", rest.ErrForbidden, u.Name, topics[closed])
	}
	return err
}

// routeTopics returns the Topic functions of the routes that have one, by the route's name.
func routeTopics(routes []rest.Route) map[string]func() string {
	topics := map[string]func() string{}
	for _, r := range routes {
		if r.Topic != nil {
			topics[r.Name] = r.Topic
		}
	}
	return topics
}

// permitRoute checks the right of an operation, and the topic that the route declares or that its
// path calls {topic}. It refuses a limited user unless the operation declares how it applies a group.
func (a *Admin) permitRoute(c *rest.Call, r *adminRoute, o adminOperation, path []string) error {
	switch i := slices.Index(strings.Split(r.path, "/"), "{topic}"); {
	case c.User.MayInGroup(o.right) && !a.mayCall(c.User, o):
		return a.countRefusal(closedToLimited(c.User))
	case a.topicOf[o.name] != nil && !c.User.Limited(): // such a user gets only the part that the handler selects
		return a.PermitInGroup(c, o.right, a.topicOf[o.name]())
	case i < 0:
		return a.PermitInGroup(c, o.right)
	case slices.Contains(viewOperations, o.name):
		return a.permitView(c, o.right, path[i])
	default:
		return a.PermitInGroup(c, o.right, path[i])
	}
}

// operationsOf returns the sorted names of the operations that a user has the right to call. The
// console leaves out the pages and controls of all other operations.
func (a *Admin) operationsOf(u users.User) []string {
	var names []string
	for _, r := range a.routes {
		for _, o := range r.methods {
			topic := a.topicOf[o.name]
			if a.mayCall(u, o) && !a.leavesToHub(&r, o) && (topic == nil || u.Limited() || u.MayRead(a.o.HubName, topic())) {
				names = append(names, o.name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// keyOpener returns the sealer that opens device keys for a response, or nil if the user must not
// see keys or has asked to leave them out.
func (a *Admin) keyOpener(c *rest.Call) *credential.Sealer {
	if c.User.May(users.Administer) && c.R.URL.Query().Get("keys") != "false" {
		return a.o.Sealer
	}
	return nil
}

// keepCredentials makes sure that an operator's change leaves the credentials of a device alone.
// Whoever chooses a key or a certificate thumbprint can connect as that device. A new device gets
// generated keys, or uses a certificate from a CA that the hub trusts.
//
// It returns the preconditions for the change, which fail if the device changes in the meantime.
func (a *Admin) keepCredentials(ctx context.Context, c *rest.Call, ref device.Ref, in *deviceInput, match string, create bool) (string, bool, error) {
	// The provisioning record says which group may replace the credentials, and which revocations apply.
	in.Provisioning = nil
	var current authenticationJSON
	var stored *device.Identity
	e, err := a.o.Hub.Identity(ctx, ref)
	switch {
	case err == nil && !create:
		d, _ := deviceOf(nil, e) // which fails only when it opens keys
		current, stored = d.Authentication, &e.Identity
		if match == "" || match == "*" {
			match = e.Identity.ETag
		}
	case err == nil || isNotFound(err) && match == "":
		create = true
	default:
		return "", false, err
	}
	if err := a.keepKeysFromGateways(ctx, c, ref, in, stored); err != nil {
		return "", false, err
	}
	wanted := in.Authentication
	if wanted == nil {
		in.Authentication = &current
		return match, create, nil
	}
	wanted.Type = cmp.Or(wanted.Type, current.Type)
	if text(wanted.SymmetricKey.Primary) == "" && text(wanted.SymmetricKey.Secondary) == "" &&
		strings.EqualFold(credential.BareThumbprint(text(wanted.X509Thumbprint.Primary)), text(current.X509Thumbprint.Primary)) &&
		strings.EqualFold(credential.BareThumbprint(text(wanted.X509Thumbprint.Secondary)), text(current.X509Thumbprint.Secondary)) &&
		(create || strings.EqualFold(wanted.Type, current.Type)) {
		return match, create, nil
	}
	return "", false, fmt.Errorf("%w; only an admin can set a device's keys or thumbprints, or change its authentication type", a.Permit(c, users.Administer))
}

// WithoutHints removes the suggestion of a similar name from an error for a user who is limited to
// some topics, because the suggestion can name a topic that the user must not know about.
func WithoutHints(u users.User, err error) error {
	if err == nil || u.May(users.ReadHub) {
		return err
	}
	if text, ok := spelling.CutSuggestion(err.Error()); ok {
		return rewordedError{err, text}
	}
	return err
}

type rewordedError struct {
	error
	text string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.error }
