package conformance

import (
	"context"
	"errors"
	"os"

	"github.com/gemello/gemello/persistence/logserver"
)

// startOwn starts the embedded log in this process.
func startOwn() (addr string, stop func() error, err error) {
	dir, err := os.MkdirTemp("", "conformance")
	if err != nil {
		return "", nil, err
	}
	s, err := logserver.Start(context.Background(), logserver.Options{Dir: dir, SyncWrites: true, TrustUnknownOwners: true})
	if err != nil {
		return "", nil, errors.Join(err, os.RemoveAll(dir))
	}
	return s.Addr(), func() error { return errors.Join(s.Close(), os.RemoveAll(dir)) }, nil
}
