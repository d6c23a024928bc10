package groups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/bench/past"
)

// maxMembers keeps the admin's list of IDs within the longest text of a query.
const maxMembers = 3000

// Options describe a run. The names of the fields are those of the command's flags.
type Options struct {
	Binary, Dir, Host string // see bench.StartNode
	ServeArgs         []string
	Readings          int // of all devices together
	Devices, Sites    int
	Rounds, Requests  int // Requests is per round, user and kind of request
}

func (o *Options) history() past.Options {
	return past.Options{Binary: o.Binary, Dir: o.Dir, Host: o.Host, ServeArgs: o.ServeArgs, Readings: o.Readings, Devices: o.Devices, Days: 2, Rounds: o.Rounds}
}

// Validate returns an error that names the flag if the options cannot be run.
func (o *Options) Validate() error {
	history := o.history()
	switch err := history.Validate(); {
	case err != nil:
		return err
	case o.Sites < 1 || o.Sites > o.Devices || o.Devices > o.Sites*maxMembers:
		return fmt.Errorf("--sites must give each site 1 to %d devices", maxMembers)
	case o.Requests < 1:
		return errors.New("--requests must be at least 1")
	}
	return nil
}

// Run prints a Go benchmark line for every round, and a line with the median ratios. The options must
// be valid.
func Run(ctx context.Context, o Options, out io.Writer) error {
	dir, err := os.MkdirTemp(o.Dir, "gemello-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	n, from, err := past.StartWithReadings(ctx, o.history(), dir, o.register)
	if err != nil {
		return err
	}
	defer n.Close()
	s := &site{from: from.Format(time.RFC3339), each: o.Readings / o.Devices, isAll: o.Sites == 1}
	for i := 0; i < o.Devices; i += o.Sites {
		s.devices = append(s.devices, past.DeviceID(i))
	}
	if err := n.Rest(ctx); err != nil {
		return errors.Join(n.Failure(), err)
	}
	admin := user{Client: n.Admin}
	limited, err := createLimited(ctx, admin)
	if err != nil {
		return err
	}
	defer limited.Close()
	return errors.Join(o.compare(ctx, s, [2]user{admin, limited}, out), n.Failure())
}

// register creates the devices, and tags each with its site.
func (o *Options) register(ctx context.Context, n *bench.Node) error {
	g, calls := errgroup.WithContext(ctx)
	g.SetLimit(32)
	for i := range o.Devices {
		g.Go(func() error {
			id := past.DeviceID(i)
			if err := n.Call(calls, http.MethodPut, "/devices/"+id, []byte("{}"), nil); err != nil {
				return err
			}
			return n.Call(calls, http.MethodPatch, "/twins/"+id, fmt.Appendf(nil, `{"tags":{"site":"site-%d"}}`, i%o.Sites), nil)
		})
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("cannot create the devices: %w", err)
	}
	return nil
}

func createLimited(ctx context.Context, admin user) (user, error) {
	var created struct{ Secret string }
	request := map[string]string{"name": "site-ops", "role": "operator", "devices": condition}
	if err := admin.Call(ctx, http.MethodPost, "/users", nil, nil, request, &created); err != nil {
		return user{}, fmt.Errorf("cannot create the limited user: %w", err)
	}
	c, err := client.New(client.Options{URL: admin.URL(), Token: created.Secret})
	return user{Client: c, limited: true}, err
}

// compare measures each kind of request for the admin and the limited user, in that order in both.
func (o *Options) compare(ctx context.Context, s *site, both [2]user, out io.Writer) error {
	name := fmt.Sprintf("Groups/devices=%d/members=%d/", o.Devices, len(s.devices))
	began := time.Now()
	if err := s.aggregate(ctx, both[1], 0); err != nil {
		return fmt.Errorf("the limited user's first request: %w", err)
	}
	bench.Report(out, name+"first-sql", 1, 1000*time.Since(began).Seconds(), "limited-ms")

	summary := fmt.Sprintf("REPORT\tdevices=%d\tmembers=%d\treadings=%d\trounds=%d", o.Devices, len(s.devices), s.each*o.Devices, o.Rounds)
	for _, kind := range s.requests() {
		var ratios []float64
		for round := range o.Rounds {
			var times [2][]float64
			for i := range 2 * o.Requests {
				turn, began := (i+round)%2, time.Now()
				if err := kind.send(ctx, both[turn], round*o.Requests+i/2); err != nil {
					return fmt.Errorf("%s (limited user: %t): %w", kind.name, both[turn].limited, err)
				}
				times[turn] = append(times[turn], 1000*time.Since(began).Seconds())
			}
			admin, limited := bench.Median(times[0]), bench.Median(times[1])
			ratios = append(ratios, limited/admin)
			bench.Report(out, name+kind.name, int64(o.Requests), admin, "admin-ms", limited, "limited-ms", limited/admin, "ratio")
		}
		summary += fmt.Sprintf("\t%s_vs_admin=%.2f\t%s_worst=%.2f", kind.name, bench.Median(ratios), kind.name, slices.Max(ratios))
	}
	_, err := fmt.Fprintln(out, summary)
	return err
}
