package provisioningapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/users"
)

// maxLinkBody holds a CA file and the networks of a hub at their limits.
const maxLinkBody = 256 << 10

// LinkedHubRoutes returns the admin API's routes for linked hubs. Only admins change links, because
// the keys of devices are sent to a linked hub.
func LinkedHubRoutes(hubs LinkedHubs) []rest.Route {
	h := linkHandlers{hubs}
	return []rest.Route{
		{Method: http.MethodGet, Path: "linked-hubs", Name: "list_linked_hubs", Right: users.ReadHub, Handle: h.list},
		{Method: http.MethodPost, Path: "linked-hubs", Name: "add_linked_hub", Right: users.Administer, Handle: h.add},
		{Method: http.MethodPatch, Path: "linked-hubs/{host}", Name: "update_linked_hub", Right: users.Administer, Handle: h.update},
		{Method: http.MethodDelete, Path: "linked-hubs/{host}", Name: "delete_linked_hub", Right: users.Administer, Handle: h.delete},
	}
}

type linkHandlers struct{ hubs LinkedHubs }

// linkJSON is a linked hub as clients see it. The key is never shown.
type linkJSON struct {
	HostName string         `json:"hostName"`
	Address  string         `json:"address,omitempty"`
	Own      bool           `json:"own"`
	Weight   int            `json:"weight"`
	Networks []netip.Prefix `json:"networks"`
	Policy   string         `json:"policy,omitempty"`
	HasCA    bool           `json:"hasCA"`
	Warning  string         `json:"warning,omitempty"`
}

func (h linkHandlers) show(link enrollment.LinkedHub, warning string) linkJSON {
	return linkJSON{
		HostName: h.hubs.HostName(link.Name), Address: link.Address, Own: link.Name == enrollment.OwnHub, Weight: link.Weight,
		Networks: append([]netip.Prefix{}, link.Networks...), Policy: link.Policy, HasCA: link.CA != "", Warning: warning,
	}
}

func (h linkHandlers) list(ctx context.Context, c *rest.Call) error {
	if err := h.hubs.CatchUp(ctx); err != nil {
		return err
	}
	var out struct {
		Hubs []linkJSON `json:"linkedHubs"`
	}
	for _, link := range h.hubs.List() {
		out.Hubs = append(out.Hubs, h.show(link, ""))
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (h linkHandlers) add(ctx context.Context, c *rest.Call) error {
	change, err := decodeHubChange(c)
	if err != nil {
		return err
	}
	link, warning, err := h.hubs.Add(ctx, change, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusCreated, rest.Marshal(h.show(link, warning)))
}

func (h linkHandlers) update(ctx context.Context, c *rest.Call) error {
	change, err := decodeHubChange(c)
	if err != nil {
		return err
	}
	if change == (HubChange{}) {
		return fmt.Errorf("%w: there is nothing to change; give a weight, networks, a CA or a connection string", device.ErrArgument)
	}
	link, warning, err := h.hubs.Update(ctx, c.Path[3], change, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(h.show(link, warning)))
}

func (h linkHandlers) delete(ctx context.Context, c *rest.Call) error {
	if err := h.hubs.Delete(ctx, c.Path[3], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

// decodeHubChange rejects unknown members, because a misspelled weight of 0 would send devices to a hub
// that should get none.
func decodeHubChange(c *rest.Call) (HubChange, error) {
	body, err := c.Body(maxLinkBody)
	if err != nil {
		return HubChange{}, err
	}
	var in struct {
		ConnectionString *string   `json:"connectionString"`
		Weight           *int      `json:"weight"`
		Networks         *[]string `json:"networks"`
		CA               *string   `json:"ca"`
	}
	decoder := json.NewDecoder(bytes.NewReader(device.JSONText(body)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&in); err != nil {
		return HubChange{}, fmt.Errorf("%w: cannot decode the linked hub's settings in the request: %.200s", device.ErrArgument, err.Error())
	}
	change := HubChange{ConnectionString: in.ConnectionString, Weight: in.Weight, CA: in.CA}
	if in.Networks != nil {
		networks := make([]netip.Prefix, len(*in.Networks))
		for i, text := range *in.Networks {
			if networks[i], err = parseNetwork(strings.TrimSpace(text)); err != nil {
				return HubChange{}, fmt.Errorf("%w: %.60q is not a network such as 10.1.0.0/16, or an IP address", device.ErrArgument, text)
			}
		}
		change.Networks = &networks
	}
	return change, nil
}

func parseNetwork(text string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(text); err == nil {
		return a.Prefix(a.BitLen())
	}
	return netip.ParsePrefix(text)
}
