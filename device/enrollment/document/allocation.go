package document

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
)

// Mask replaces the secret part of a webhook's URL, as in Azure. A URL that ends with the mask means
// that the stored URL is kept.
const Mask = "****"

const (
	maxHostName   = 253
	maxWebhookURL = 2 << 10
	maxAPIVersion = 64
)

// fromAllocation fills in the members that say how a hub is chosen.
func (c Converter) fromAllocation(d *Enrollment, e *enrollment.Enrollment, detail Detail) error {
	d.AllocationPolicy, d.HubName = string(e.Allocation), enrollment.HostName(e.HubName, c.OwnHub())
	for _, hub := range e.Hubs {
		d.Hubs = append(d.Hubs, enrollment.HostName(hub, c.OwnHub()))
	}
	if len(e.Webhook) == 0 {
		return nil
	}
	address, err := c.Sealer.OpenWebhook(e)
	if errors.Is(err, credential.ErrLostHubKey) { // the enrollment must stay readable, so that it can get its URL again
		err = nil
	}
	if detail < WithSecrets {
		address = masked(address)
	}
	d.CustomAllocation = &CustomAllocation{address, e.WebhookAPIVersion}
	return err
}

// masked hides the user, the password and the query of a URL.
func masked(address string) string {
	u, err := url.Parse(address)
	switch {
	case err != nil:
		return Mask
	case u.User == nil && u.RawQuery == "" && u.Fragment == "":
		return address
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath, RawQuery: Mask}).String()
}

func (c Converter) setAllocation(e *enrollment.Enrollment, d *Enrollment) (err error) {
	if d.HubName != "" {
		if e.HubName, err = c.hubName(d.HubName); err != nil {
			return fmt.Errorf("iotHubHostName: %w", err)
		}
	}
	if len(d.Hubs) > enrollment.MaxLinkedHubs+1 { // and the own hub
		return fmt.Errorf("%w: iotHubs lists %d hubs; at most %d are allowed", device.ErrArgument, len(d.Hubs), enrollment.MaxLinkedHubs+1)
	}
	for _, host := range d.Hubs {
		if host == "" {
			continue
		}
		name, err := c.hubName(host)
		if err != nil {
			return fmt.Errorf("iotHubs: %w", err)
		}
		if !slices.Contains(e.Hubs, name) {
			e.Hubs = append(e.Hubs, name)
		}
	}
	switch {
	case d.AllocationPolicy != "":
		e.Allocation, err = oneOf("allocationPolicy", d.AllocationPolicy, enrollment.Hashed, enrollment.Static, enrollment.GeoLatency, enrollment.Custom)
	case e.HubName != "": // clients from before allocation policies only name the hub
		e.Allocation = enrollment.Static
	default:
		e.Allocation = enrollment.Hashed
	}
	if err != nil || d.CustomAllocation == nil {
		return err
	}
	return c.setWebhook(e, d.CustomAllocation)
}

func (c Converter) setWebhook(e *enrollment.Enrollment, d *CustomAllocation) error {
	if len(d.WebhookURL) > maxWebhookURL || len(d.APIVersion) > maxAPIVersion {
		return fmt.Errorf("%w: webhookUrl can have at most %d bytes, and apiVersion %d", device.ErrArgument, maxWebhookURL, maxAPIVersion)
	}
	e.WebhookAPIVersion = d.APIVersion
	if d.WebhookURL == "" || strings.HasSuffix(d.WebhookURL, Mask) {
		return nil
	}
	// The error of url.Parse would repeat the URL, which usually contains a key.
	switch u, err := url.Parse(d.WebhookURL); {
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "":
		return fmt.Errorf("%w: webhookUrl must be an https or http URL", device.ErrArgument)
	case u.User != nil || u.Fragment != "": // the hub never calls such a URL
		return fmt.Errorf("%w: webhookUrl must not contain a user name, a password or a fragment (#); put the webhook's key in the query string", device.ErrArgument)
	}
	return c.Sealer.SealWebhook(e, d.WebhookURL)
}

// hubName returns the name under which a hub is stored. The error does not repeat the text, which
// may be a connection string.
func (c Converter) hubName(host string) (string, error) {
	host = hostOnly(host)
	if host == "" || len(host) > maxHostName || strings.Trim(host, "abcdefghijklmnopqrstuvwxyz0123456789.-_") != "" && net.ParseIP(host) == nil {
		return "", fmt.Errorf("%w: a hub must be given by its host name, such as hub.example.org", device.ErrArgument)
	}
	if slices.ContainsFunc(c.Hostnames, func(own string) bool { return hostOnly(own) == host }) {
		return enrollment.OwnHub, nil
	}
	return host, nil
}

// hostOnly returns a host in lower case, without a port, the brackets of an IPv6 address or a final dot.
func hostOnly(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return strings.ToLower(strings.Trim(address, "[]."))
}
