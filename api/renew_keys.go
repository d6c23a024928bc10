package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/throttle"
)

// renewal asks for new keys; PolicyKey says which of the two.
type renewal struct {
	PolicyKey string                `json:"policyKey"`
	Devices   rest.Bulk[renewedRef] `json:"devices"`
}

// renewedRef names a device or module of a renewal.
type renewedRef struct {
	ID       string `json:"id"`
	ModuleID string `json:"moduleId,omitempty"`
}

// renewedKeys are both keys as they are now.
type renewedKeys struct {
	renewedRef
	Primary   string `json:"primaryKey"`
	Secondary string `json:"secondaryKey"`
}

type renewalError struct {
	renewedRef
	Code   string `json:"errorCode"`
	Status string `json:"errorStatus"`
}

// keys reports which keys are asked for.
func (r *renewal) keys() (primary, secondary bool, err error) {
	switch strings.ToLower(r.PolicyKey) {
	case "primarykey":
		return true, false, nil
	case "secondarykey":
		return false, true, nil
	case "both":
		return true, true, nil
	}
	return false, false, fmt.Errorf("%w: policyKey must be primaryKey, secondaryKey or both, not %.40q", device.ErrArgument, r.PolicyKey)
}

// renewKeys gives devices and modules new keys, each independently of the others:
// 200 when all have them, 207 when some do, 400 when none does.
func (s *Service) renewKeys(ctx context.Context, c *rest.Call) error {
	var in renewal
	if err := c.Decode(maxBulkBody, &in); err != nil {
		return err
	}
	primary, secondary, err := in.keys()
	if err != nil {
		return err
	}
	in.Devices = once(in.Devices)
	// The request itself has been counted as one.
	if err := s.take(throttle.Registry, len(in.Devices)-1); err != nil {
		return err
	}
	keys := make([]credential.Keys, len(in.Devices))
	failed := make([]error, len(in.Devices))
	var g errgroup.Group
	g.SetLimit(bulkWorkers)
	for i, d := range in.Devices {
		g.Go(func() error {
			keys[i], failed[i] = s.renewKeysOf(ctx, device.Ref{Device: d.ID, Module: d.ModuleID}, primary, secondary, c.Audit)
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	out := struct {
		PolicyKey string         `json:"policyKey"`
		Renewed   []renewedKeys  `json:"rotatedKeys"`
		Errors    []renewalError `json:"errors"`
	}{in.PolicyKey, []renewedKeys{}, []renewalError{}}
	for i, d := range in.Devices {
		if err := failed[i]; err != nil {
			f := c.Classify(err)
			out.Errors = append(out.Errors, renewalError{d, f.Name, f.Message(err)})
			continue
		}
		out.Renewed = append(out.Renewed, renewedKeys{d, keys[i].Primary.Reveal(), keys[i].Secondary.Reveal()})
	}
	status := http.StatusOK
	switch {
	case len(out.Errors) == 0:
	case len(out.Renewed) > 0:
		status = http.StatusMultiStatus
	default:
		status = http.StatusBadRequest
		c.W.Header().Set("iothub-errorcode", "BulkRegenerateDeviceKeyOperationFailure")
	}
	return c.Reply(status, rest.Marshal(out))
}

// once leaves out what was there before: Azure's command line names edge devices twice
// when it renews the keys of all.
func once(refs []renewedRef) []renewedRef {
	seen := make(map[renewedRef]bool, len(refs))
	return slices.DeleteFunc(refs, func(r renewedRef) bool {
		again := seen[r]
		seen[r] = true
		return again
	})
}

// renewTries is how often new keys are tried while others change the identity.
const renewTries = 5

func (s *Service) renewKeysOf(ctx context.Context, ref device.Ref, primary, secondary bool, a device.Audit) (credential.Keys, error) {
	if err := ref.Valid(); err != nil {
		return credential.Keys{}, err
	}
	for try := 1; ; try++ {
		e, err := s.hub.Identity(ctx, ref)
		if err != nil {
			return credential.Keys{}, err
		}
		if t := e.Identity.Auth.Type; t != device.AuthSAS {
			return credential.Keys{}, fmt.Errorf("%w: %s has no keys to renew because its authentication type is %s", device.ErrArgument, ref, t)
		}
		keys, err := s.sealer.OpenDevice(&e.Identity)
		if err != nil {
			return credential.Keys{}, err
		}
		for _, k := range [...]struct {
			renew bool
			key   *credential.Key
		}{{primary, &keys.Primary}, {secondary, &keys.Secondary}} {
			if k.renew {
				if *k.key, err = k.key.Renewed(s.Random); err != nil {
					return credential.Keys{}, err
				}
			}
		}
		c := device.Change{Wanted: e.Identity, IfMatch: e.Identity.ETag, Audit: a}
		if err := s.sealer.SealDevice(&c.Wanted, keys); err != nil {
			return credential.Keys{}, err
		}
		if _, err = s.hub.PutIdentity(ctx, c); err == nil {
			return keys, nil
		}
		if !errors.Is(err, device.ErrPrecondition) || try == renewTries {
			return credential.Keys{}, err
		}
	}
}
