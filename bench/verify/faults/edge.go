package faults

import (
	"context"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/features/gateways/forwarded"
)

// EdgeRepeat makes a hub append a gateway's repeated batch without asking the cores what they have.
const EdgeRepeat Fault = "edge-repeat"

type neverAsks struct{ forwarded.Node }

func (neverAsks) AppliedOfBatch(context.Context, string, uint64, []int32) (map[devices.BatchItem]bool, error) {
	return nil, nil
}
