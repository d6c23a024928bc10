package hubs

import (
	"context"
	"encoding/pem"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/provisioningapi"
	"github.com/gemello/gemello/internal/textfile"
)

// Defaults and limits of a linked hub.
const (
	defaultWeight = 1
	maxWeight     = 1000 // as in Azure
	maxNetworks   = 256
	maxCA         = 64 << 10
	maxPolicyName = 64
)

var _ provisioningapi.LinkedHubs = (*Links)(nil)

// Add links a hub. See [Links.check] for the warning.
func (l *Links) Add(ctx context.Context, c provisioningapi.HubChange, a device.Audit) (enrollment.LinkedHub, string, error) {
	if c.ConnectionString == nil {
		return enrollment.LinkedHub{}, "", fmt.Errorf("%w: connectionString is missing; give the connection string of the hub to link", device.ErrArgument)
	}
	connection, err := parseConnection(*c.ConnectionString)
	if err != nil {
		return enrollment.LinkedHub{}, "", err
	}
	name := l.Name(connection.HostName)
	if name == enrollment.OwnHub {
		return enrollment.LinkedHub{}, "", fmt.Errorf("%w: %s is a host name of this hub; each hub needs a different host name, because provisioning gives devices a host name without a port",
			enrollment.ErrHubExists, hostOnly(connection.HostName))
	}
	return l.store(ctx, "create", c, a, func(values map[string][]byte) (enrollment.LinkedHub, error) {
		others := 0
		for key := range values {
			if strings.HasPrefix(key, settingPrefix) && key != settingPrefix+enrollment.OwnHub {
				others++
			}
		}
		switch {
		case values[settingPrefix+name] != nil:
			return enrollment.LinkedHub{}, fmt.Errorf("%w: %s; update the existing linked hub instead", enrollment.ErrHubExists, name)
		case others+1 >= enrollment.MaxLinkedHubs:
			return enrollment.LinkedHub{}, fmt.Errorf("%w: at most %d hubs can be linked, including this hub", device.ErrArgument, enrollment.MaxLinkedHubs)
		}
		return enrollment.LinkedHub{Name: name, Weight: defaultWeight}, nil
	})
}

// Update changes a linked hub. See [Links.check] for the warning.
func (l *Links) Update(ctx context.Context, host string, c provisioningapi.HubChange, a device.Audit) (enrollment.LinkedHub, string, error) {
	name := l.Name(host)
	if name == enrollment.OwnHub && (c.ConnectionString != nil || c.CA != nil) {
		return enrollment.LinkedHub{}, "", fmt.Errorf("%w: %s is this hub, which needs no connection string or CA; only its weight and networks can be changed", device.ErrArgument, host)
	}
	return l.store(ctx, "update", c, a, func(values map[string][]byte) (enrollment.LinkedHub, error) {
		return decodeLink(name, values[settingPrefix+name])
	})
}

// store applies a change to the link that find returns for the given settings, and stores the result.
func (l *Links) store(ctx context.Context, action string, c provisioningapi.HubChange, a device.Audit,
	find func(values map[string][]byte) (enrollment.LinkedHub, error),
) (link enrollment.LinkedHub, warning string, err error) {
	changed := func(values map[string][]byte) (enrollment.LinkedHub, error) {
		link, err := find(values)
		if err == nil {
			err = l.apply(&link, c)
		}
		return link, err
	}
	// The check can take seconds, so it cannot be part of the transaction.
	if c.ConnectionString != nil || c.CA != nil {
		if err := l.CatchUp(ctx); err != nil {
			return enrollment.LinkedHub{}, "", err
		}
		values, _ := l.o.Settings.WithPrefix(settingPrefix)
		if link, err = changed(values); err == nil {
			warning, err = l.check(ctx, &link)
		}
		if err != nil {
			return enrollment.LinkedHub{}, "", err
		}
	}
	err = l.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		var err error
		if link, err = changed(values); err != nil {
			return nil, err
		}
		value, err := encodeLink(link)
		return l.entry(action, link.Name, value, a), err
	})
	return link, warning, err
}

// Delete removes the link to a hub. The devices on that hub stay there.
func (l *Links) Delete(ctx context.Context, host string, a device.Audit) error {
	name := l.Name(host)
	if name == enrollment.OwnHub {
		return fmt.Errorf("%w: %s is this hub, which is always linked; set its weight to 0 so that no new devices are assigned to it", device.ErrArgument, host)
	}
	return l.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[settingPrefix+name] == nil {
			return nil, notLinked(name)
		}
		return l.entry("delete", name, nil, a), nil
	})
}

func (l *Links) entry(action, name string, value []byte, a device.Audit) []settings.Entry {
	key := settingPrefix + name
	audit := &device.SettingChange{Setting: key, Action: action, Object: "linked-hubs/" + l.HostName(name), Audit: a}
	return []settings.Entry{{Key: key, Value: value, Audit: audit}}
}

// apply validates a change and applies it to a link.
func (l *Links) apply(link *enrollment.LinkedHub, c provisioningapi.HubChange) (err error) {
	if c.Weight != nil {
		if link.Weight = *c.Weight; link.Weight < 0 || link.Weight > maxWeight {
			return fmt.Errorf("%w: the linked hub's allocation weight must be from 0 to %d, not %d", device.ErrArgument, maxWeight, link.Weight)
		}
	}
	if c.Networks != nil {
		if link.Networks, err = normalNetworks(*c.Networks); err != nil {
			return err
		}
	}
	if c.CA != nil {
		if link.CA, err = normalCA(*c.CA); err != nil {
			return err
		}
	}
	if c.ConnectionString == nil {
		return nil
	}
	connection, err := parseConnection(*c.ConnectionString)
	if err != nil {
		return err
	}
	if name := hostOnly(connection.HostName); name != link.Name {
		return fmt.Errorf("%w: the connection string is for the hub %s, not for %s", device.ErrArgument, name, link.Name)
	}
	link.Address, link.Policy = "", connection.KeyName
	if address := strings.ToLower(connection.HostName); address != link.Name {
		link.Address = address
	}
	link.Key, err = l.o.Sealer.SealKey(connection.Key, keyScope(link.Name), credential.Primary)
	return err
}

var hostNamePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9._-]{0,251}[a-z0-9])?$`)

// parseConnection reads the connection string of a shared access policy.
func parseConnection(text string) (credential.ConnectionString, error) {
	c, err := credential.ParseConnectionString(strings.TrimSpace(text))
	switch {
	case err != nil:
		return c, fmt.Errorf("%w: %w", device.ErrArgument, err)
	case c.DeviceID != "" || c.KeyName == "" || len(c.KeyName) > maxPolicyName || c.Key.IsZero():
		return c, fmt.Errorf("%w: a linked hub needs the connection string of a shared access policy, with SharedAccessKeyName and SharedAccessKey", device.ErrArgument)
	case !validAddress(c.HostName):
		// The value is not repeated: if a semicolon is missing, the key is part of it.
		return c, fmt.Errorf("%w: HostName in the connection string must have the form HOST or HOST:PORT", device.ErrArgument)
	}
	return c, nil
}

func validAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		if host, port, err = net.SplitHostPort(address + ":443"); err != nil {
			return false
		}
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return false
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Zone() == "" || hostNamePattern.MatchString(strings.ToLower(host))
}

func normalNetworks(networks []netip.Prefix) ([]netip.Prefix, error) {
	if len(networks) > maxNetworks {
		return nil, fmt.Errorf("%w: a hub can have at most %d networks, not %d", device.ErrArgument, maxNetworks, len(networks))
	}
	var normal []netip.Prefix
	for _, n := range networks {
		if n.Addr().Is4In6() && n.Bits() >= 96 { // addresses of devices are compared as IPv4
			n = netip.PrefixFrom(n.Addr().Unmap(), n.Bits()-96)
		}
		if n = n.Masked(); !slices.Contains(normal, n) {
			normal = append(normal, n)
		}
	}
	return normal, nil
}

// normalCA keeps only the certificates of a PEM file, which may also contain a private key.
func normalCA(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	certificates, err := textfile.Certificates([]byte(text))
	if err != nil {
		return "", fmt.Errorf("%w: cannot read the hub's CA: %w", device.ErrArgument, err)
	}
	var normal []byte
	for _, c := range certificates {
		normal = append(normal, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	if len(normal) == 0 || len(normal) > maxCA {
		return "", fmt.Errorf("%w: the hub's CA must be one or more PEM certificates of at most %d bytes in total", device.ErrArgument, maxCA)
	}
	return string(normal), nil
}
