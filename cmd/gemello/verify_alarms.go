package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/verify"
	"github.com/gemello/gemello/verify/alarmsim"
)

// The faults that gemello verify --alarms must detect.
const (
	faultAlarmState  fault = "alarm-state"  // the active alarms are not stored
	faultAlarmRepeat fault = "alarm-repeat" // events are committed before the state and the positions that belong to them
)

func (f fault) breakAlarms(o *engine.Options) {
	o.Faults.DropState, o.Faults.EventsOutsideTransaction = f == faultAlarmState, f == faultAlarmRepeat
}

// applyAlarmFlags sets the default number of nodes, and rejects the flags and faults of the other tests.
func applyAlarmFlags(cmd *cobra.Command, planted string, nodes *int) error {
	if !slices.Contains([]fault{"", faultAlarmState, faultAlarmRepeat}, fault(planted)) {
		return &config.Error{Key: "--break", Value: planted, Allowed: "alarm-state or alarm-repeat"}
	}
	if !cmd.Flags().Changed("nodes") {
		*nodes = 3
	}
	return allowOnly(cmd, "alarms", "rounds", "seed", "nodes", "kafka", "break", "data", "keep")
}

func verifyAlarms(ctx context.Context, o verify.Options, nodes int) (verdict, error) {
	v, err := alarmsim.Run(ctx, o, nodes)
	if err != nil {
		return verdict{}, err
	}
	return verdict{v.Passed(), v.Findings, v.String()}, nil
}
