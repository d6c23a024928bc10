package provisioningapi

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
)

// serviceID is the place of the ID in a path such as /enrollments/ID.
const serviceID = 1

// Service has the operations of Azure's provisioning service API. The hub's service API calls them
// after it has checked the address, the API version, the token and the throttle.
type Service struct {
	individuals, groups serviceCollection
}

// NewService returns the operations.
func NewService(o Options, g rest.Guard) *Service {
	h := newHandlers(o)
	return &Service{serviceCollection{collection{h, false}, g}, serviceCollection{collection{h, true}, g}}
}

// Handles reports whether a request is for the provisioning service API.
func (*Service) Handles(c *rest.Call) bool {
	return c.Word(0, "enrollments") || c.Word(0, "enrollmentGroups") || c.Word(0, "registrations")
}

// Operations returns the operations of a service path by their HTTP method, or nil if there is no
// such resource.
func (s *Service) Operations(c *rest.Call) map[string]rest.Operation {
	var operations map[string]rest.Operation
	switch h := s.groups.handlers; {
	case c.Word(0, "enrollments"):
		operations = s.individuals.operations(c, "enrollment")
	case c.Word(0, "enrollmentGroups"):
		operations = s.groups.operations(c, "enrollment_group")
	case len(c.Path) == 2:
		operations = map[string]rest.Operation{
			http.MethodGet:    {Name: "get_registration", Right: credential.RegistryRead, Handle: withID(serviceID, h.getRegistration)},
			http.MethodDelete: {Name: "delete_registration", Right: credential.RegistryWrite, Handle: withID(serviceID, h.deleteRegistration)},
		}
	case len(c.Path) == 3 && c.Word(2, "query"):
		operations = map[string]rest.Operation{http.MethodPost: {Name: "list_registrations", Right: credential.RegistryRead, Handle: withID(serviceID, h.queryRegistrations)}}
	}
	return operations
}

// serviceCollection serves a collection in the service API.
type serviceCollection struct {
	collection
	guard rest.Guard
}

func (k serviceCollection) operations(c *rest.Call, name string) map[string]rest.Operation {
	switch {
	case len(c.Path) == 1:
		return map[string]rest.Operation{http.MethodPost: {Name: "bulk_" + name + "s", Right: credential.RegistryWrite, Handle: k.postBulk}}
	case len(c.Path) == 2:
		operations := map[string]rest.Operation{
			http.MethodGet:    {Name: "get_" + name, Right: credential.RegistryRead, Handle: withID(serviceID, k.getOne)},
			http.MethodPut:    {Name: "put_" + name, Right: credential.RegistryWrite, Handle: withID(serviceID, k.putOne)},
			http.MethodDelete: {Name: "delete_" + name, Right: credential.RegistryWrite, Handle: withID(serviceID, k.delete)},
		}
		if c.Word(1, "query") { // which is a valid ID as well
			operations[http.MethodPost] = rest.Operation{Name: "list_" + name + "s", Right: credential.RegistryRead, Handle: k.query}
		}
		return operations
	case len(c.Path) == 3 && c.Word(2, "attestationMechanism"):
		right := credential.RegistryRead
		if k.group && k.guard.Claims(c, credential.RegistryWrite) { // which is enough to see a group's keys
			right = credential.RegistryWrite
		}
		return map[string]rest.Operation{http.MethodPost: {Name: "get_" + name + "_attestation", Right: right, Handle: withID(serviceID, k.attestation)}}
	}
	return nil
}

func (k serviceCollection) getOne(ctx context.Context, c *rest.Call, id string) error {
	d, err := k.object(ctx, id, document.Public)
	if err != nil {
		return err
	}
	if k.onlyReads(c) {
		hideWebhook(&d)
	}
	return replyEnrollment(c, http.StatusOK, &d)
}

// onlyReads reports whether the policy of an authorized request cannot change enrollments.
func (k serviceCollection) onlyReads(c *rest.Call) bool {
	return !k.guard.Claims(c, credential.RegistryWrite)
}

// putOne creates an enrollment, or updates it if the request has If-Match.
func (k serviceCollection) putOne(ctx context.Context, c *rest.Call, id string) error {
	given, err := k.decode(c, id)
	if err != nil {
		return err
	}
	e, err := k.put(ctx, given, rest.IfMatch(c.R.Header), false, c.Audit)
	if err != nil {
		return err
	}
	d, err := k.objects.FromEnrollment(&e, document.WithSecrets)
	if err != nil {
		return err
	}
	return replyEnrollment(c, http.StatusOK, &d)
}

// attestation returns the attestation mechanism with its keys. A group's keys can create devices, so
// they require the permission to write.
func (k serviceCollection) attestation(ctx context.Context, c *rest.Call, id string) error {
	e, err := k.find(ctx, id)
	if err != nil {
		return err
	}
	if e.Attestation == enrollment.SymmetricKey {
		if k.group {
			if err := k.guard.Authorize(c, credential.RegistryWrite); err != nil {
				return err
			}
		}
		k.logKeys(c, id)
	}
	a, err := k.objects.FromAttestation(&e, document.WithSecrets)
	if err != nil {
		return err
	}
	return reply(c, a)
}

// postBulk responds with 200 even if objects fail, as Azure does.
func (k serviceCollection) postBulk(ctx context.Context, c *rest.Call) error {
	b, err := k.decodeBulk(c, serviceBulk)
	if err != nil {
		return err
	}
	if err := k.guard.Take(len(b.objects) - 1); err != nil {
		return err
	}
	failures := []bulkError{}
	for _, o := range b.run(ctx, c.Audit) {
		if o.err != nil {
			e, _ := b.failure(c, o)
			failures = append(failures, e)
		}
	}
	return reply(c, struct {
		IsSuccessful bool        `json:"isSuccessful"`
		Errors       []bulkError `json:"errors"`
	}{len(failures) == 0, failures})
}
