package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
)

// Devices is how many devices there are, modules not counted.
func (m *Mover) Devices(ctx context.Context) (int64, error) {
	var s device.Statistics
	err := m.patiently(ctx, func(ctx context.Context) (err error) {
		s, err = m.o.Hub.Statistics(ctx)
		return err
	})
	return s.Total, err
}

// ExportConfigurations passes all configurations to line, as the service API shows them. With keys,
// the registry passwords are in plain text, so that another hub can use them.
func (m *Mover) ExportConfigurations(ctx context.Context, keys bool, line func([]byte) error) error {
	if m.o.Configurations == nil {
		return errNoConfigurations
	}
	var all []device.ConfigurationView
	err := m.patiently(ctx, func(ctx context.Context) (err error) {
		all, err = m.o.Configurations.Configurations(ctx, 0)
		return err
	})
	for i := range all {
		if keys {
			all[i].Content = password.Open(m.o.Sealer, all[i].Content)
		}
		if err = line(rest.Marshal(configurationOf(&all[i]))); err != nil {
			return err
		}
	}
	return err
}

// ImportConfiguration carries out a line that ExportConfigurations has written, or that has an
// importMode beside: create, createOrUpdate (if there is none) or createOrUpdateIfMatchETag.
// It is no error when there is exactly that configuration.
func (m *Mover) ImportConfiguration(ctx context.Context, line []byte, a device.Audit) (id string, err error) {
	if m.o.Configurations == nil {
		return "", errNoConfigurations
	}
	var in struct {
		ID   string `json:"id"`
		Mode string `json:"importMode"`
		ETag string `json:"etag"`
	}
	if err := rest.DecodeText(line, 1, &in); err != nil {
		return "", err
	}
	c, err := device.ParseConfiguration(in.ID, line)
	if err != nil {
		return in.ID, err
	}
	match := "*"
	switch strings.ToLower(in.Mode) {
	case "", "createorupdate":
	case "create":
		match = ""
	case "createorupdateifmatchetag":
		match = given(in.ETag)
	default:
		return in.ID, fmt.Errorf("%w: unknown import mode %.40q for a configuration; use create, createOrUpdate or createOrUpdateIfMatchETag", device.ErrArgument, in.Mode)
	}
	return in.ID, m.patiently(ctx, func(ctx context.Context) error {
		_, _, err := m.o.Configurations.PutConfiguration(ctx, c, "", a)
		if !errors.Is(err, device.ErrConfigurationExists) {
			return err
		}
		there, e := m.o.Configurations.Configuration(ctx, c.ID)
		if e == nil && m.sameConfiguration(&c, &there.Configuration) {
			return nil
		}
		if match != "" {
			_, _, err = m.o.Configurations.PutConfiguration(ctx, c, match, a)
		}
		return err
	})
}

func (m *Mover) sameConfiguration(x, y *device.Configuration) bool {
	return x.Condition == y.Condition && x.Priority == y.Priority && maps.Equal(x.Queries, y.Queries) &&
		bytes.Equal(password.Open(m.o.Sealer, filled(x.Content)), password.Open(m.o.Sealer, filled(y.Content))) &&
		bytes.Equal(filled(x.Labels), filled(y.Labels))
}

// filled is a section as it is shown: one that is absent is empty.
func filled(section []byte) []byte {
	if len(section) == 0 {
		return []byte("{}")
	}
	return section
}
