package twinhistory

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/binread"
)

// State is what a devices core's checkpoint says about its history. The zero State is that of a
// core that has never written any.
type State struct {
	Seq   uint64 // of the newest record
	Start uint64 // Seq of the start of the current run; 0: the history is not being written
	Base  uint64 // see Record.Base
	Open  uint64 // Seq of the beginning of the snapshot that is being written; 0: none
	Ended int64  // the first offset of the device log that the last finished run does not cover

	// Settings is the version of the settings that started or ended the last run. A node that has
	// older settings must not undo that.
	Settings uint64

	// These say when the next snapshot is due.
	SnapshotAt    int64 // Unix milliseconds
	SnapshotBytes int64 // of the copies of the newest snapshot
	VersionBytes  int64 // of the versions since that snapshot began
}

// Running reports whether the history is being written.
func (s *State) Running() bool { return s.Start != 0 }

// Encode returns the bytes for a checkpoint, which are nil for the zero State.
func (s *State) Encode() []byte {
	if *s == (State{}) {
		return nil
	}
	b := []byte{formatVersion}
	for _, v := range [...]uint64{s.Seq, s.Start, s.Base, s.Open, uint64(s.Ended), s.Settings, uint64(s.SnapshotAt), uint64(s.SnapshotBytes), uint64(s.VersionBytes)} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// DecodeState reads what Encode has returned. The error wraps partition.ErrCorrupt.
func DecodeState(b []byte) (State, error) {
	if len(b) == 0 {
		return State{}, nil
	}

	d := binread.New(b[1:])
	number := func() int64 { return d.UpTo(math.MaxInt64) }
	s := State{
		Seq: uint64(number()), Start: uint64(number()), Base: uint64(number()), Open: uint64(number()),
		Ended: number(), Settings: uint64(number()),
		SnapshotAt: number(), SnapshotBytes: number(), VersionBytes: number(),
	}
	if b[0] != formatVersion || !d.Done() {
		return State{}, fmt.Errorf("%w: cannot decode the state of the twin history in a checkpoint", partition.ErrCorrupt)
	}
	return s, nil
}
