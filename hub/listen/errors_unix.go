//go:build unix

package listen

import (
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

func isAddrInUse(err error) bool { return errors.Is(err, unix.EADDRINUSE) }

func isNoRight(err error) bool { return errors.Is(err, fs.ErrPermission) }

func isNoSuchAddress(err error) bool {
	return errors.Is(err, unix.EADDRNOTAVAIL) || errors.Is(err, unix.EAFNOSUPPORT)
}
