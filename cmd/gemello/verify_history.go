package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/verify"
	"github.com/gemello/gemello/verify/historysim"
)

// checkHistoryFlags rejects the flags and faults that belong to the other tests of gemello verify.
func checkHistoryFlags(cmd *cobra.Command, planted string) error {
	if !slices.Contains([]fault{"", faultHistoryLose, faultHistoryRepeat, faultLatest}, fault(planted)) {
		return &config.Error{Key: "--break", Value: planted, Allowed: "history-lose, history-repeat or latest"}
	}
	return allowOnly(cmd, "history", "rounds", "seed", "nodes", "kafka", "break", "data", "keep")
}

func verifyHistory(ctx context.Context, o verify.Options, nodes int) (verdict, error) {
	v, err := historysim.Run(ctx, o, nodes)
	if err != nil {
		return verdict{}, err
	}
	return verdict{v.Passed(), v.Findings, v.String()}, nil
}
