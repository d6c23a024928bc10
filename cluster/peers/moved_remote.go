package peers

import (
	"fmt"
	"net"
	"reflect"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"

	"github.com/gemello/gemello/internal/sockets"
)

// movedRemote is protoactor's remote on another network than the machine's.
//
// The library accepts no listener: its Start calls net.Listen, and nothing else sets up its endpoints.
// So the library starts on a free loopback port, and its server is stopped at once. A second server
// then serves the library's handler on the other network.
type movedRemote struct {
	library  *remote.Remote
	server   *grpc.Server
	listener net.Listener
	serving  sync.WaitGroup
}

// handlerField is the unexported field in which a started remote.Remote keeps its gRPC handler.
const handlerField = "edpReader"

// newRemote returns the library's remote for a network, which is the machine's if it is nil.
func newRemote(system *actor.ActorSystem, config *remote.Config, network sockets.Network) (remoting, error) {
	if network == nil {
		return remote.NewRemote(system, config), nil
	}
	if err := checkHandlerField(); err != nil {
		return nil, err
	}

	listener, err := network.Listen("tcp", config.Address())
	if err != nil {
		return nil, inUse(config.Address()+" for connections between nodes", err)
	}

	config.AdvertisedHost, config.Host, config.Port = listener.Addr().String(), "127.0.0.1", 0
	return &movedRemote{library: remote.NewRemote(system, config), server: grpc.NewServer(config.ServerOptions...), listener: listener}, nil
}

// checkHandlerField returns an error if an upgrade of the library has changed handlerField.
func checkHandlerField() error {
	field, found := reflect.TypeFor[remote.Remote]().FieldByName(handlerField)
	if !found || field.Type.Kind() != reflect.Pointer || !field.Type.Implements(reflect.TypeFor[remote.RemotingServer]()) {
		return fmt.Errorf("cannot run a cluster on a simulated network, because protoactor's Remote has no gRPC handler in the field %s; adapt movedRemote to this version of the library", handlerField)
	}
	return nil
}

func (r *movedRemote) Start() {
	r.library.Start()
	r.library.Shutdown(false) // stops only the library's server

	field := reflect.ValueOf(r.library).Elem().FieldByName(handlerField)
	handler := reflect.NewAt(field.Type().Elem(), field.UnsafePointer()).Interface()
	remote.RegisterRemotingServer(r.server, handler.(remote.RemotingServer))

	r.serving.Go(func() { _ = r.server.Serve(r.listener) }) // the library ignores this error too
}

func (r *movedRemote) Shutdown(bool) {
	r.server.Stop()
	r.serving.Wait()
}
