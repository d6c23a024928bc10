package verify

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

// call uses the admin API, trying again while the node has nothing to say.
func (n *node) call(ctx context.Context, method, path string, body, out any) error {
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	var why error
	for {
		err := n.once(ctx, method, path, body, out)
		if err == nil {
			return nil
		}
		if ctx.Err() == nil || why == nil {
			why = err // else it says only that the time is over
		}
		if !pause.For(ctx, 10*lookEvery) {
			return fmt.Errorf("the request %s %s to node %s failed: %w", method, path, n.name, why)
		}
	}
}

// once makes one call of the admin API.
func (n *node) once(ctx context.Context, method, path string, body, out any) error {
	if n.admin == nil {
		return fmt.Errorf("node %s has not started", n.name)
	}
	ctx, cancel := context.WithTimeout(ctx, n.timeout)
	defer cancel()
	return n.admin.Call(ctx, method, path, nil, nil, body, out)
}

// device makes a device and returns its key.
func (n *node) device(ctx context.Context, id string) (credential.Key, error) {
	body := map[string]any{"deviceId": id, "status": "enabled", "authentication": map[string]any{
		"type": "sas", "symmetricKey": map[string]string{"primaryKey": "", "secondaryKey": ""}}}
	var made struct {
		Authentication struct {
			SymmetricKey struct{ PrimaryKey string }
		}
	}
	if err := n.call(ctx, http.MethodPut, "/devices/"+id, body, &made); err != nil {
		return credential.Key{}, err
	}
	return credential.ParseKey(made.Authentication.SymmetricKey.PrimaryKey)
}

// patchDesired patches desired properties and returns their version.
func (n *node) patchDesired(ctx context.Context, id string, patch []byte) (int64, error) {
	got, err := n.twin(ctx, http.MethodPatch, id, json.RawMessage(fmt.Appendf(nil, `{"properties":{"desired":%s}}`, patch)))
	return got.Desired.version, err
}

// twin reads or changes a twin.
func (n *node) twin(ctx context.Context, method, id string, body any) (sections, error) {
	var t struct{ Properties sections }
	err := n.once(ctx, method, "/twins/"+id, body, &t)
	return t.Properties, err
}

// coreState is one core of a node's status.
type coreState struct{ Core, State, Cause string }

func (n *node) cores(ctx context.Context) ([]coreState, error) {
	var s struct{ Cores []coreState }
	err := n.once(ctx, http.MethodGet, "/status", nil, &s)
	return s.Cores, err
}

// fenced waits until the node has stopped working on every core. The error
// names one that goes on.
func (n *node) fenced(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fencedWithin)
	defer cancel()
	var why error
	for {
		cores, err := n.cores(ctx)
		for _, c := range cores {
			if err == nil && c.State != "fenced" {
				err = fmt.Errorf("the partition processor %s on node %s should have stopped because another node took over, but its state is %s %s", c.Core, n.name, c.State, c.Cause)
			}
		}
		if err == nil && len(cores) > 0 {
			return nil
		}
		if ctx.Err() == nil || why == nil {
			why = err // else it says only that the time is over
		}
		if !pause.For(ctx, 5*lookEvery) {
			return fmt.Errorf("the old node did not stop processing its partitions within %s after another node took them over: %w", fencedWithin, why)
		}
	}
}

// replayed reads how many records the process has replayed so far.
func (n *node) replayed(ctx context.Context) float64 {
	return n.metricSum(ctx, "core_replayed_records_total{")
}

// metricSum adds up the series whose names contain part. It returns 0 if the node does not answer.
func (n *node) metricSum(ctx context.Context, part string) (sum float64) {
	if n.admin == nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, n.timeout)
	defer cancel()
	resp, err := n.admin.Probe(ctx, "/metrics")
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), " ")
		if strings.Contains(name, part) {
			v, _ := strconv.ParseFloat(value, 64)
			sum += v
		}
	}
	return sum
}
