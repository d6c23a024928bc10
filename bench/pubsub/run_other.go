//go:build !linux

package pubsub

import (
	"context"
	"errors"
	"io"
)

// Run needs epoll and /proc.
func Run(context.Context, Options, io.Writer) error {
	return errors.New("bench pubsub runs on Linux only")
}
