package devices

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/printable"
)

const (
	// parallelRegistrations is high because each registration waits a second before it polls.
	parallelRegistrations = 500
	retryRegistrationFor  = 5 * time.Second
)

// Enrollment is the enrollment group in which the devices register, instead of being created.
type Enrollment struct {
	Scope, Group string
	// Attestation is the JSON of the group's attestation mechanism, with its keys. If it is nil, it
	// is read from the service REST API.
	Attestation json.RawMessage
	// Hostnames are other names of the hub in Options.Connection. A device that is assigned to any
	// other hub does not connect, because the user has not asked to send messages there.
	Hostnames []string
}

// groupKey returns the primary key of the enrollment group.
func (f *fleet) groupKey(ctx context.Context) (credential.Key, error) {
	e := f.o.Enrollment
	text := e.Attestation
	if text == nil {
		r := newRegistry(f.o)
		defer r.close()
		status, answer, err := r.rest(ctx, http.MethodPost, "/enrollmentGroups/"+url.PathEscape(e.Group)+"/attestationmechanism", nil)
		if err != nil {
			return credential.Key{}, err
		}
		if status != http.StatusOK {
			return credential.Key{}, fmt.Errorf("cannot read the key of the enrollment group %s: %d %s: %s", e.Group, status, http.StatusText(status), printable.Text(firstLine(answer)))
		}
		text = answer
	}
	var attestation struct{ SymmetricKey struct{ PrimaryKey string } }
	if err := json.Unmarshal(text, &attestation); err != nil {
		return credential.Key{}, fmt.Errorf("cannot read the key of the enrollment group %s: %w", e.Group, err)
	}
	key, err := credential.ParseKey(attestation.SymmetricKey.PrimaryKey)
	if err != nil {
		return credential.Key{}, fmt.Errorf("%w: the enrollment group %s has no symmetric key; simulated devices cannot register with certificates", ErrOptions, e.Group)
	}
	return key, nil
}

// enroll registers the devices, and adds those to the fleet that are assigned to its hub.
func (f *fleet) enroll(ctx context.Context, ids []string) error {
	groupKey, err := f.groupKey(ctx)
	if err != nil {
		return err
	}
	results := make([]register.Result, len(ids))
	done := make(chan error, 1)
	go func() { done <- f.registerAll(ctx, ids, groupKey, results) }()
	if err := f.reportUntil(done); err != nil {
		return err
	}
	for i, r := range results {
		if f.o.isOwnHub(r.Hub) {
			f.devices = append(f.devices, newSimulated(f, i, r.DeviceID, groupKey.Derive(ids[i]), ""))
		}
	}
	if len(f.devices) == 0 {
		return fmt.Errorf("the devices have registered, but none is assigned to %s; to send to their hub %s, pass its connection string with --hub and leave out --enrollment-group",
			f.o.Connection.HostName, printable.Text(results[0].Hub))
	}
	return nil
}

func (f *fleet) registerAll(ctx context.Context, ids []string, groupKey credential.Key, results []register.Result) error {
	c := &register.Client{Scope: f.o.Enrollment.Scope, Protocol: f.o.Protocol, Address: f.o.address, TLS: f.o.TLS, Now: f.o.Now, RetryFor: retryRegistrationFor}
	g, each := errgroup.WithContext(ctx)
	g.SetLimit(parallelRegistrations)
	for i, id := range ids {
		if each.Err() != nil {
			break
		}
		g.Go(func() (err error) {
			results[i], err = c.Register(each, register.Device{ID: id, Key: groupKey.Derive(id)})
			switch {
			case errors.Is(err, register.ErrUnauthorized):
				return fmt.Errorf("cannot register device %s: %w; \"gemello refusals\" shows the reason", id, err)
			case err != nil:
				return fmt.Errorf("cannot register device %s: %w", id, err)
			case !f.o.isOwnHub(results[i].Hub):
				f.elsewhere.Add(1)
			}
			f.registered.Add(1)
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// reportUntil reports the fleet's statistics until a result arrives, and returns the result.
func (f *fleet) reportUntil(done <-chan error) error {
	report := time.NewTicker(f.o.ReportEvery)
	defer report.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-report.C:
			if f.o.Report != nil {
				f.o.Report(f.stats(f.o.Now()))
			}
		}
	}
}

func (o *Options) isOwnHub(assigned string) bool {
	same := func(name string) bool { return strings.EqualFold(name, assigned) }
	return same(o.Connection.HostName) || slices.ContainsFunc(o.Enrollment.Hostnames, same)
}
