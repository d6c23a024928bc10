package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/verify"
)

// clusterFlags are what gemello verify takes with --nodes.
type clusterFlags struct {
	nodes, rate int
	partitions  int
	only        []string
	with        string
	cutLasts    time.Duration
}

func (f *clusterFlags) add(fs *pflag.FlagSet) {
	fs.IntVar(&f.nodes, "nodes", 0, "test a cluster of this many nodes (default: test a single node, which is repeatedly replaced by a new node)")
	fs.IntVar(&f.partitions, "partitions", 4, "with --nodes, the number of partitions of the hub. The default of --devices rises to one device per partition")
	fs.StringSliceVar(&f.only, "only", nil, "with --nodes, inject only these kinds of failure: "+strings.Join(verify.ClusterIncidents(), ", ")+
		". For example, cut interrupts network links, slow delays the log's responses, lose kills a node and deletes its stored state, and mix switches nodes to the --with binary (default: all)")
	fs.StringVar(&f.with, "with", "", "with --nodes, test a rolling upgrade from this older gemello binary")
	fs.DurationVar(&f.cutLasts, "cut-lasts", verify.DefaultCut, "with --nodes, the duration of each network partition. Once a network partition has lasted 20 seconds, the test checks that devices can connect")
	fs.IntVar(&f.rate, "rate", 200, fmt.Sprintf("with --nodes, the total number of messages per second. At a rate of %d or more, the test runs only one pipeline query, to save CPU", verify.LoadRate))
}

// check refuses flags that don't go together.
func (f *clusterFlags) check(cmd *cobra.Command) error {
	changed := cmd.Flags().Changed
	if !changed("nodes") {
		for _, mine := range []string{"only", "with", "rate", "cut-lasts", "partitions"} {
			if changed(mine) {
				return config.Usagef("--%s requires --nodes", mine)
			}
		}
		return nil
	}
	for _, other := range []string{"twins", "patches", "one-process", "compact", "hold-flushes", "batch", "spread", "disturb", "disturb-every"} {
		if changed(other) {
			return config.Usagef("--%s cannot be used with --nodes", other)
		}
	}
	return nil
}

// run goes through rounds with several nodes.
func (f *clusterFlags) run(ctx context.Context, o verify.Options) (verdict, error) {
	c := verify.ClusterOptions{Options: o, Nodes: f.nodes, Partitions: f.partitions, Rate: f.rate, With: f.with, CutLasts: f.cutLasts}
	for _, kind := range f.only {
		c.Only = append(c.Only, verify.Incident(kind))
	}
	v, err := verify.RunCluster(ctx, c)
	if v == nil {
		return verdict{}, err
	}
	if len(v.History) > 0 {
		fmt.Fprintln(o.Out, strings.Join(v.History, "\n"))
	}
	return verdict{v.Passed(), v.Findings, v.String()}, err
}
