package actors

import (
	"context"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
)

// This file has what only rules.go uses, and goes with that file, as does Options.Gates.

// BaseLevel is the lowest level that a member announces as a number.
const BaseLevel = 12

// Gate names a gate in the log.
type Gate struct {
	Level int
	What  string
}

type gate struct {
	feature, setting       string
	level                  int
	pipelines              bool
	closed, opened, tooOld string
}

func gates([]Gate) []gate {
	return []gate{{
		feature: "durable erasures and imports, and the topics of shared logins", level: LevelChanges,
		setting: settings.ChangesReady,
		closed:  "readings cannot be erased or imported, and shared logins cannot be changed",
		opened:  "readings can now be erased and imported, and shared logins can be changed",
		tooOld:  "this hub's erasures and imports, and gives shared logins more topics than they have",
	}}
}

func (g gate) open(ctx context.Context, s *settings.Settings) error {
	return s.Put(ctx, settings.GateEntry(g.setting))
}

func levelOf(m peers.Member) int { return m.Level }

func (n *Node) level() int { return buildLevel }
