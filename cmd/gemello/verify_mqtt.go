package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/verify"
	"github.com/gemello/gemello/verify/mqttsim"
)

// applyMQTTFlags sets the default number of nodes, and rejects the flags and faults of the other tests.
func applyMQTTFlags(cmd *cobra.Command, planted string, nodes *int) error {
	if !slices.Contains([]fault{"", faultMQTTAck, faultMQTTSession, faultMQTTRetain, faultMQTTWill}, fault(planted)) {
		return &config.Error{Key: "--break", Value: planted, Allowed: "mqtt-ack, mqtt-session, mqtt-retain or mqtt-will"}
	}
	if !cmd.Flags().Changed("nodes") {
		*nodes = 3
	}
	return allowOnly(cmd, "mqtt", "rounds", "seed", "nodes", "kafka", "break", "data", "keep")
}

func verifyMQTT(ctx context.Context, o verify.Options, nodes int) (verdict, error) {
	v, err := mqttsim.Run(ctx, o, nodes)
	if err != nil {
		return verdict{}, err
	}
	return verdict{v.Passed(), v.Findings, v.String()}, nil
}
