package file

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"syscall"
	"time"
)

var errDestination = errors.New("the destination of the files must be a folder below archive.dir, s3://BUCKET/PREFIX, or the SAS URL of an Azure container")

// probeName is the file that a check writes to a destination. Readers skip names that begin with a
// dot.
const probeName = ".gemello-check"

// A destination stores whole files under names such as date=2030-01-02/x.parquet. Its methods may
// be called from several goroutines, and its errors contain no secret.
type destination interface {
	// check verifies that a file can be written.
	check(ctx context.Context) error
	// prepare is called when a writer opens. It removes what earlier writers have left of
	// incomplete files whose base names begin with prefix.
	prepare(ctx context.Context, prefix string) error
	// exists reports whether a file is there. It returns false if the sink may not look.
	exists(ctx context.Context, name string) (bool, error)
	// put creates or replaces a file in one step, with the content that write produces.
	put(ctx context.Context, name, contentType string, write func(io.Writer) error) error
	close()
}

// stage writes a file to SpoolDir and passes it to upload. With the whole file on disk, an upload
// needs little memory and a failed request can be repeated.
func (o *Options) stage(write func(io.Writer) error, upload func(*io.SectionReader) error) error {
	f, err := o.createTemp()
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if err := write(&roomWriter{o: o, dir: o.SpoolDir, w: f}); err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	return upload(io.NewSectionReader(f, 0, size))
}

// newTransport returns the HTTP transport for an object store.
func newTransport() *http.Transport {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DialContext = (&net.Dialer{Timeout: 10 * time.Second, Control: func(_, address string, _ syscall.RawConn) error {
		return checkAddress(address)
	}}).DialContext
	t.ResponseHeaderTimeout = time.Minute
	return t
}

// checkAddress refuses the addresses at which clouds serve the credentials of a machine. Private
// addresses are allowed, because object stores often have them.
func checkAddress(address string) error {
	a, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	if ip := a.Addr().Unmap(); ip.IsLinkLocalUnicast() || ip == netip.MustParseAddr("fd00:ec2::254") {
		return fmt.Errorf("%s is a link-local or metadata address; use the address of the storage service", ip)
	}
	return nil
}
