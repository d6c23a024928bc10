package mqtt

import (
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/share"
)

func TestTheModulesOfOneDeviceCannotTakeAllRoomForWills(t *testing.T) {
	w := wills{pool: newWillPool(nil)}
	will := delayedWill{message: &ingest.Message{Body: make([]byte, 1<<20-256)}}
	kept := 0
	for w.add("a", fmt.Sprint("a/", kept), will) {
		kept++
	}
	if other := w.add("b", "b", will); !other || kept != 56 {
		t.Errorf("one device has %d MiB of wills; the will of another is kept: %t", kept, other)
	}
}

func TestOneAddressCannotTakeAllDelayedRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{Limits: Limits{Handshakes: 8}})
		var answered [2]atomic.Int32
		var running sync.WaitGroup
		for i, address := range []string{"127.0.0.1", "127.0.0.2"} {
			for range 8 {
				client, server := net.Pipe()
				running.Go(func() { s.deny(newConn(s, server), share.Address(address), refuseAuth, time.Second) })
				running.Go(func() {
					if connack, _ := io.ReadAll(client); len(connack) > 0 {
						answered[i].Add(1)
					}
				})
			}
			synctest.Wait()
		}
		running.Wait()
		if first, second := answered[0].Load(), answered[1].Load(); first != 7 || second != 1 {
			t.Errorf("the addresses got %d and %d answers", first, second)
		}
	})
}
