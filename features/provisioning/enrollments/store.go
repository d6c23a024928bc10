package enrollments

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/client"
)

// Kind describes individual enrollments or enrollment groups.
type Kind struct {
	Group    bool
	Noun     string // for messages
	Path     string // of the list in the admin API
	List     string // the member that holds the list in pages and bulk requests
	IDMember string

	certificates string // the member of attestation.x509
}

// The two kinds of enrollment.
var (
	Individual = Kind{Noun: "enrollment", Path: "/enrollments", List: "enrollments", IDMember: "registrationId", certificates: "clientCertificates"}
	Group      = Kind{Group: true, Noun: "enrollment group", Path: "/enrollment-groups", List: "enrollmentGroups", IDMember: "enrollmentGroupId", certificates: "signingCertificates"}
)

// PathOf returns the path of one enrollment in the admin API.
func (k Kind) PathOf(id string) string { return k.Path + "/" + url.PathEscape(id) }

// Store holds the enrollments of one kind on a node.
type Store struct {
	Kind
	Client *client.Client
}

// Get returns an enrollment. If keys is true, the result has the secrets that the user may see.
func (s Store) Get(ctx context.Context, id string, keys bool) (raw json.RawMessage, err error) {
	if keys {
		err = s.Client.Call(ctx, "GET", s.PathOf(id), url.Values{"keys": {"true"}}, nil, nil, &raw)
		if client.StatusOf(err) != http.StatusForbidden {
			return raw, err
		}
	}
	err = s.Client.Call(ctx, "GET", s.PathOf(id), nil, nil, nil, &raw)
	return raw, err
}

// Create creates an enrollment, and returns it with its keys.
func (s Store) Create(ctx context.Context, id string, e *Edit) (json.RawMessage, error) {
	if err := s.checkHubs(ctx, e.Hubs); err != nil {
		return nil, err
	}
	return s.put(ctx, id, object{s.IDMember: id}, e, nil)
}

// updateTries limits how often Update starts again because someone else changed the enrollment.
const updateTries = 20

// Update changes an enrollment, and returns it with its keys. If someone else changes the enrollment
// at the same time, Update applies the edit to their version, so that neither change is lost.
func (s Store) Update(ctx context.Context, id string, e *Edit) (json.RawMessage, error) {
	if err := s.checkHubs(ctx, e.Hubs); err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		raw, err := s.Get(ctx, id, false)
		if err != nil {
			return nil, err
		}
		o, err := decodeObject(raw)
		if err != nil {
			return nil, fmt.Errorf("cannot decode %s %s: %w", s.Noun, id, err)
		}
		etag, _ := o["etag"].(string)
		raw, err = s.put(ctx, id, o, e, http.Header{"If-Match": {etag}})
		if client.StatusOf(err) != http.StatusPreconditionFailed || try == updateTries {
			return raw, err
		}
	}
}

func (s Store) put(ctx context.Context, id string, o object, e *Edit, header http.Header) (raw json.RawMessage, err error) {
	if err := e.apply(s.Kind, o); err != nil {
		return nil, fmt.Errorf("%s %s: %w", s.Noun, id, err)
	}
	if err := s.Client.Call(ctx, "PUT", s.PathOf(id), nil, header, o, &raw); err != nil {
		return nil, err
	}
	return raw, nil
}

// LinkedHub is an entry in the admin API's list of linked hubs.
type LinkedHub struct {
	HostName string
	Own      bool
	Weight   int
	Networks []string
	Policy   string
	Warning  string // after a change: why the hub could not be checked
}

// linked holds the host names of the linked hubs, in lower case.
type linked struct {
	own string
	all []string // includes own
}

func (l linked) has(hub string) bool { return slices.Contains(l.all, strings.ToLower(hub)) }

func (s Store) linked(ctx context.Context) (l linked, err error) {
	var out struct{ LinkedHubs []LinkedHub }
	if err := s.Client.Call(ctx, "GET", "/linked-hubs", nil, nil, nil, &out); err != nil {
		return l, err
	}
	for _, h := range out.LinkedHubs {
		name := strings.ToLower(h.HostName)
		if l.all = append(l.all, name); h.Own {
			l.own = name
		}
	}
	return l, nil
}

// checkHubs returns an error if one of the hubs is not linked. The node accepts such a hub, because
// imports name them, but on a command line it is most likely a typing mistake.
func (s Store) checkHubs(ctx context.Context, hubs *[]string) error {
	if hubs == nil || len(*hubs) == 0 {
		return nil
	}
	l, err := s.linked(ctx)
	if err != nil {
		return err
	}
	for _, hub := range *hubs {
		if !l.has(hub) {
			return fmt.Errorf("the hub %q is not linked; choose from %s, or link it first with \"gemello linked-hub add\"", hub, strings.Join(l.all, ", "))
		}
	}
	return nil
}
