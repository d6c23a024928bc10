package demo

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/gemello/gemello/bench/devices"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// checkEnrollmentFlags checks the flags of gemello simulate that make the devices register.
func checkEnrollmentFlags(groupIsSet bool, e *devices.Enrollment, hub string) error {
	switch {
	case groupIsSet && e.Group == "":
		return config.Usagef("simulate: --enrollment-group is empty; list the groups with: gemello enrollment-group list")
	case e.Group == "" && e.Scope != "":
		return config.Usagef("simulate: --id-scope requires --enrollment-group")
	case e.Group != "" && hub != "" && e.Scope == "":
		return config.Usagef("simulate: --enrollment-group with --hub requires --id-scope; print the hub's ID scope with: gemello provisioning show")
	}
	return nil
}

// readEnrollment fills in what devices need to register in a group of the node's hub.
func readEnrollment(ctx context.Context, c *cli.AdminClient, e *devices.Enrollment) error {
	var service struct{ IDScope, HostName string }
	if err := c.Call(ctx, http.MethodGet, "/provisioning", nil, nil, nil, &service); err != nil {
		return err
	}
	var group struct{ Attestation json.RawMessage }
	if err := c.Call(ctx, http.MethodGet, "/enrollment-groups/"+url.PathEscape(e.Group), url.Values{"keys": {"true"}}, nil, nil, &group); err != nil {
		return err
	}
	if e.Scope == "" {
		e.Scope = service.IDScope
	}
	e.Attestation, e.Hostnames = group.Attestation, []string{service.HostName}
	return nil
}
