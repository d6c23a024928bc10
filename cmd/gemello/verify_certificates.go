package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/verify"
	"github.com/gemello/gemello/verify/certificatesim"
)

// applyCertificateFlags sets the defaults of --certificates, and rejects the flags and faults of the other tests.
func applyCertificateFlags(cmd *cobra.Command, o *verify.Options, nodes *int) error {
	if !slices.Contains([]fault{"", faultCertificateLockout, faultCertificateAccept, faultCertificateLinger}, fault(o.Fault)) {
		return &config.Error{Key: "--break", Value: o.Fault, Allowed: "certificate-lockout, certificate-accept or certificate-linger"}
	}
	changed := cmd.Flags().Changed
	if !changed("devices") {
		o.Devices = 10_000
	}
	if !changed("rounds") {
		o.Rounds = 4
	}
	if !changed("nodes") {
		*nodes = 3
	}
	return allowOnly(cmd, "certificates", "devices", "rounds", "seed", "nodes", "kafka", "break", "data", "keep")
}

func verifyCertificates(ctx context.Context, o verify.Options, nodes int) (verdict, error) {
	v, err := certificatesim.Run(ctx, o, nodes)
	if err != nil {
		return verdict{}, err
	}
	return verdict{v.Passed(), v.Findings, v.String()}, nil
}
