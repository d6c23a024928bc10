package workload

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/device/credential"
)

const (
	// APIVersion is the value of IOTEDGE_APIVERSION.
	APIVersion = "2019-01-30"
	// MaxSocketPath is the longest path that a client can connect to on every system.
	MaxSocketPath = 103

	socketName = "workload.sock"
	// maxConnections is how many requests one module may have in flight. More wait in the kernel.
	maxConnections = 8
)

// Options configure a [Server].
type Options struct {
	// Dir holds one directory for each module. The server creates it.
	Dir string
	// Key returns the generation ID and the decoded primary key of one of the gateway's modules.
	Key func(ctx context.Context, module string) (generationID string, key []byte, err error)
	// TrustBundle returns the CAs that verify the gateway, as PEM.
	TrustBundle  func() []byte
	Certificates Certificates
	// Sealer encrypts the data of modules.
	Sealer *credential.Sealer

	Logger  *slog.Logger          // nil discards
	Metrics prometheus.Registerer // nil registers nothing
}

// Server serves the sockets of all modules. Its methods may be called concurrently.
type Server struct {
	o        Options
	requests *prometheus.CounterVec

	mu      sync.Mutex
	sockets map[string]*socket // by module; nil after Close
}

// socket is the listener of one module.
type socket struct {
	stop context.CancelFunc
	wg   sync.WaitGroup
}

// New returns a server without sockets. It touches no file until [Server.Open].
func New(o Options) *Server {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if dir, err := filepath.Abs(o.Dir); err == nil {
		o.Dir = dir
	}
	return &Server{o: o, sockets: map[string]*socket{}, requests: promauto.With(o.Metrics).NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_edge_workload_requests_total",
		Help: "Requests of modules to their workload sockets, by HTTP status code.",
	}, []string{"code"})}
}

// Open starts to serve a module, unless it is served already, and returns the path of its socket.
// The path may be longer than [MaxSocketPath]: drivers mount its directory at a shorter path.
func (s *Server) Open(module string) (string, error) {
	dir, err := s.dir(module)
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, socketName)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sockets == nil {
		return "", fmt.Errorf("cannot open the socket for the IoT Edge workload API, because the API's server has shut down%.0w", net.ErrClosed)
	}
	if s.sockets[module] != nil {
		return path, nil
	}
	l, err := listen(dir)
	if err != nil {
		return "", fmt.Errorf("cannot open the socket for the IoT Edge workload API: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	k := &socket{stop: stop}
	k.wg.Go(func() { s.accept(ctx, l, module, &k.wg) })
	s.sockets[module] = k
	return path, nil
}

// Keep closes and deletes the sockets of all modules except the given ones, including sockets that
// an earlier run of the gateway left.
func (s *Server) Keep(modules []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for module, k := range s.sockets {
		if !slices.Contains(modules, module) {
			k.close()
			delete(s.sockets, module)
		}
	}
	entries, err := os.ReadDir(s.o.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if !slices.Contains(modules, e.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.o.Dir, e.Name())))
		}
	}
	return err
}

// Close stops serving and waits for the requests in flight. It keeps the directories, which running
// containers have mounted.
func (s *Server) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.sockets {
		k.close()
	}
	s.sockets = nil
}

func (k *socket) close() {
	k.stop()
	k.wg.Wait()
}

func (s *Server) dir(module string) (string, error) {
	if !filepath.IsLocal(module) || filepath.Base(module) != module || module == "." {
		return "", fmt.Errorf("cannot open the socket for the IoT Edge workload API: %.128q is not a module name", module)
	}
	return filepath.Join(s.o.Dir, module), nil
}

// listen replaces the socket in a module's directory. It sets all modes explicitly, because the
// umask of a service would lock containers out.
func listen(dir string) (net.Listener, error) {
	path := filepath.Join(dir, socketName)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o700), os.Chmod(dir, 0o755), os.RemoveAll(path)); err != nil {
		return nil, err
	}
	address := path
	if len(path) > MaxSocketPath {
		if runtime.GOOS != "linux" {
			return nil, fmt.Errorf("the path %s is too long for a socket; use a data directory with a shorter path", path)
		}
		d, err := os.Open(dir)
		if err != nil {
			return nil, err
		}
		defer d.Close()
		address = fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), socketName)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: address})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false) // by then the descriptor in the address may belong to another directory
	if err := os.Chmod(path, 0o666); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (s *Server) accept(ctx context.Context, l net.Listener, module string, wg *sync.WaitGroup) {
	defer l.Close()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	slots := make(chan struct{}, maxConnections)
	for ctx.Err() == nil {
		slots <- struct{}{} // connections end with ctx, so this cannot block for ever
		conn, err := l.Accept()
		if err != nil {
			<-slots
			select { // the process may be out of file descriptors
			case <-ctx.Done():
			case <-time.After(time.Second):
			}
			continue
		}
		wg.Go(func() {
			s.serve(ctx, conn, module)
			<-slots
		})
	}
}
