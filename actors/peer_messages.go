package actors

import (
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/ingest"
)

// What one process tells another, beside requests to cores. A partition that a message is
// about is told along with it.
type (
	// releasePartition asks the owner of a partition to give it up.
	releasePartition struct{}
	done             struct{}
	// rescuePartition asks a process to take a partition whose owner lacks some of its state.
	rescuePartition struct{}
	// takePartition tells that the sender takes the partition.
	takePartition struct{}
	// moved says that a message about the partition came to a process that doesn't have it.
	moved struct{}
	// eventReaders are those connected to the sender. The answer has those that outrank one of them.
	eventReaders struct{ Readers []ingest.EventReader }
	// refusal is the answer to what was not done.
	refusal struct {
		Moved bool // the partition has another owner
		Err   *wire.Error
	}
)

func peerMessages() []wire.Type {
	return []wire.Type{
		wire.Of[*releasePartition]("peer.release"),
		wire.Of[*rescuePartition]("peer.rescue"),
		wire.Of[*takePartition]("peer.take"),
		wire.Of[*done]("peer.done"),
		wire.Of[*moved]("peer.moved"),
		wire.Of[*refusal]("peer.refusal"),
		wire.Of[*getHoldings]("peer.get-holdings"),
		wire.Of[*holdings]("peer.holdings"),
		wire.Of[*eventReaders]("peer.event-readers"),
		wire.Of[*getReport]("peer.get-report"),
		wire.Of[*report]("peer.report"),
		wire.Of[*endUplinks]("peer.end-uplinks"),
		wire.Of[*uplinksEnded]("peer.uplinks-ended"),
	}
}
