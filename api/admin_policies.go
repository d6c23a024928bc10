package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// PolicyStore manages the shared access policies. Errors wrap device.ErrNoObject,
// ErrConflict (the last policy with all rights, a name that is taken) or
// device.ErrArgument (a limit of azure-iot-wire 1.3). When a call returns, the
// change is in force on this node.
type PolicyStore interface {
	List() []credential.Policy
	Put(ctx context.Context, c PolicyChange, a device.Audit) (p credential.Policy, created bool, err error)
	// Rotate makes a new key in slot credential.Primary or credential.Secondary.
	Rotate(ctx context.Context, name, slot string, a device.Audit) (credential.Policy, error)
	Delete(ctx context.Context, name string, a device.Audit) error
}

// PolicyChange asks for a policy. A key that is zero is made for a new policy
// and stays for one that exists; so do permissions of 0 of one that exists.
type PolicyChange struct {
	Name        string
	Permissions credential.Permission
	Keys        credential.Keys
	Create      bool // the name must be free
}

// maxPolicyBody holds a policy with two keys, indented.
const maxPolicyBody = 4 << 10

// policyJSON is a policy without its keys: those are for connection strings.
type policyJSON struct {
	Name        string   `json:"name"`
	Permissions []string `json:"permissions"`
}

func policyOf(p credential.Policy) policyJSON {
	return policyJSON{p.Name, strings.Split(p.Permissions.String(), ", ")}
}

func (a *Admin) listPolicies(_ context.Context, c *rest.Call) error {
	list := a.o.PolicyStore.List()
	out := make([]policyJSON, len(list))
	for i := range list {
		out[i] = policyOf(list[i])
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Policies []policyJSON `json:"policies"`
	}{out}))
}

func (a *Admin) getPolicy(_ context.Context, c *rest.Call) error {
	for _, p := range a.o.PolicyStore.List() {
		if p.Name == c.Path[3] {
			return c.Reply(http.StatusOK, rest.Marshal(policyOf(p)))
		}
	}
	return fmt.Errorf("%w: shared access policy %.70q does not exist", device.ErrNoObject, c.Path[3])
}

// putPolicy creates or changes; with If-None-Match: * it only creates.
func (a *Admin) putPolicy(ctx context.Context, c *rest.Call) error {
	var in struct {
		Permissions  []string
		PrimaryKey   string
		SecondaryKey string
	}
	if err := c.Decode(maxPolicyBody, &in); err != nil {
		return err
	}
	change := PolicyChange{Name: c.Path[3], Create: rest.BareETag(c.R.Header.Get("If-None-Match")) == "*"}
	var err error
	if len(in.Permissions) > 0 {
		if change.Permissions, err = credential.ParsePermission(strings.Join(in.Permissions, ",")); err != nil {
			return fmt.Errorf("%w: %w", device.ErrArgument, err)
		}
	}
	for _, k := range [...]struct {
		text string
		to   *credential.Key
	}{{in.PrimaryKey, &change.Keys.Primary}, {in.SecondaryKey, &change.Keys.Secondary}} {
		if k.text == "" {
			continue
		}
		if *k.to, err = credential.ParseKey(k.text); err != nil {
			return fmt.Errorf("%w: %w", device.ErrArgument, err)
		}
	}
	p, created, err := a.o.PolicyStore.Put(ctx, change, c.Audit)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
	}
	return c.Reply(status, rest.Marshal(policyOf(p)))
}

func (a *Admin) rotatePolicy(ctx context.Context, c *rest.Call) error {
	var in struct{ Key string }
	if err := c.Decode(maxPolicyBody, &in); err != nil {
		return err
	}
	slot := strings.ToLower(in.Key)
	if slot != credential.Primary && slot != credential.Secondary {
		return fmt.Errorf("%w: the parameter 'key' must be %s or %s, not %.20q", device.ErrArgument, credential.Primary, credential.Secondary, in.Key)
	}
	p, err := a.o.PolicyStore.Rotate(ctx, c.Path[3], slot, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(policyOf(p)))
}

func (a *Admin) deletePolicy(ctx context.Context, c *rest.Call) error {
	if err := a.o.PolicyStore.Delete(ctx, c.Path[3], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
