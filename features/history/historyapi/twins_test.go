package historyapi

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestTwinsAreFetchedInPagesWithinTheirMemory(t *testing.T) {
	const count = 1000
	var devices memoryDevices
	for i := range count {
		devices.docs = append(devices.docs, document(fmt.Sprintf("d%04d", i), fmt.Sprintf(`{"n":%d}`, i)))
	}
	for memory, mostRequests := range map[int64]int64{10 << 20: singleLookups + 2*count/twinPage, 20 << 10: 2 * count} {
		devices.requests.Store(0)
		twins := newTwins(&devices, memory)
		for range 2 {
			for _, doc := range devices.docs {
				want, _ := doc.Twin.AppendBinary(nil)
				if got, err := twins.get(t.Context(), doc.Identity.Ref()); err != nil || !bytes.Equal(got, want) {
					t.Fatalf("%s has the twin %q (%v)", doc.Identity.DeviceID, got, err)
				}
			}
		}
		if kept := int64(len(twins.partitions[0].known)); devices.requests.Load() > mostRequests || kept*twinOverhead > memory {
			t.Errorf("with %d bytes: %d requests, and %d twins are kept", memory, devices.requests.Load(), kept)
		}
		for _, id := range []string{"deleted", "", "no/id"} {
			if got, err := twins.get(t.Context(), device.Ref{Device: id}); got != nil || err != nil {
				t.Errorf("%q has the twin %q (%v)", id, got, err)
			}
		}
	}
}
