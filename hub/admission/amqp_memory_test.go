package admission

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	client "github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest/amqp"
)

// sessionHeap returns the live bytes and objects that this package and the AMQP server have allocated.
// It leaves out the test's client, the node, and buffers that do not belong to a device.
func sessionHeap() (bytes, objects int64) {
	for range 3 { // empties sync.Pools, and publishes the profile
		runtime.GC()
	}
	n, _ := runtime.MemProfile(nil, false)
	records := make([]runtime.MemProfileRecord, 2*n)
	n, _ = runtime.MemProfile(records, false)
	for _, r := range records[:n] {
		if r.InUseBytes() <= 16*r.InUseObjects() {
			continue // the runtime packs tiny objects of any package into one block, and names only the first
		}
		frames := runtime.CallersFrames(r.Stack())
		for more := true; more; {
			var f runtime.Frame
			f, more = frames.Next()
			name, ours := strings.CutPrefix(f.Function, "github.com/gemello/gemello/")
			if !ours || strings.HasPrefix(name, "device/credential") || strings.HasPrefix(name, "internal/rowtable") {
				continue
			}
			if !strings.HasSuffix(f.File, "_test.go") && (strings.HasPrefix(name, "ingest/amqp") || strings.HasPrefix(name, "hub/admission")) {
				bytes, objects = bytes+r.InUseBytes(), objects+r.InUseObjects()
			}
			break
		}
	}
	return bytes, objects
}

func TestAnIdleDeviceOnASharedConnectionNeedsLittleMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const devices = 600 // far more than the actors that keep running
	r, ctx := newRig(t), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	name := func(i int) string { return fmt.Sprintf("sensor-%07d", i) }
	var created sync.WaitGroup
	for i := range devices {
		created.Go(func() {
			r.make(device.Identity{DeviceID: name(i), Status: device.Enabled, Auth: device.Auth{Type: device.AuthSAS}})
		})
	}
	created.Wait()
	server := amqp.New(amqp.Options{Hub: r.hub, VerifyShared: r.hub.VerifyShared, Name: "hub"})
	defer func() { must(server.Shutdown(context.Background())) }()
	here, there := net.Pipe()
	server.ServeConn(there, "amqp")
	policy, _ := r.policies.Policy("iothubowner")
	token := credential.Sign("hub.example.org", time.Now().Add(time.Hour), policy.Keys.Primary, "iothubowner")
	conn, err := client.NewConn(ctx, here, &client.ConnOptions{SASLType: client.SASLTypePlain("iothubowner@sas.root.hub", token)})
	must(err)
	defer conn.Close()
	session, err := conn.NewSession(ctx, nil)
	must(err)
	properties := map[string]any{"com.microsoft:client-version": "azure-iot-device/1.18.4 (node v20; Linux; x64)"}
	sender := func(address string) *client.Sender {
		s, err := session.NewSender(ctx, address, &client.SenderOptions{Properties: properties})
		must(err)
		return s
	}
	receiver := func(address string) *client.Receiver {
		in, err := session.NewReceiver(ctx, address, &client.ReceiverOptions{Properties: properties})
		must(err)
		return in
	}

	defer func(rate int) { runtime.MemProfileRate = rate }(runtime.MemProfileRate)
	runtime.MemProfileRate = 1
	bytesBefore, objectsBefore := sessionHeap()
	check := func(links string, most, mostObjects int64, attach func(prefix string)) {
		for i := range devices {
			attach("/devices/" + name(i))
		}
		bytes, objects := sessionHeap()
		bytes, objects = (bytes-bytesBefore)/devices, (objects-objectsBefore)/devices
		t.Logf("with %s, a device needs %d bytes in %d objects", links, bytes, objects)
		if bytes > most || objects > mostObjects {
			t.Errorf("want at most %d bytes in %d objects", most, mostObjects)
		}
	}
	check("a telemetry link", 800, 3, func(prefix string) {
		must(sender(prefix+"/messages/events").Send(ctx, client.NewMessage([]byte("{}")), nil))
	})
	check("all six links", 2400, 17, func(prefix string) {
		receiver(prefix + "/messages/devicebound")
		receiver(prefix + "/methods/devicebound")
		sender(prefix + "/methods/devicebound")
		twins := receiver(prefix + "/twin")
		must(sender(prefix+"/twin").Send(ctx, &client.Message{Annotations: client.Annotations{"operation": "GET"}, Data: [][]byte{{}}}, nil))
		_, err := twins.Receive(ctx, nil)
		must(err)
	})
}
