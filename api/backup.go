package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// Backups writes backups of the hub.
type Backups interface {
	// Backup writes the hub's state while it runs; withKey adds the secrets that a
	// hub needs that is to run on another machine. Nothing is written before an
	// error that a client can be told.
	Backup(ctx context.Context, w io.Writer, withKey bool) error
}

// backup streams a backup. One that fails on its way is cut off, so that nobody
// takes it for a whole.
func (a *Admin) backup(_ context.Context, c *rest.Call) error {
	withKey := false
	if v := c.R.URL.Query().Get("key"); v != "" {
		var err error
		if withKey, err = strconv.ParseBool(v); err != nil {
			return fmt.Errorf("%w: the parameter 'key' must be true or false, not %.20q", device.ErrArgument, v)
		}
	}
	a.Log.Info("backup started", "key", withKey, "address", c.R.RemoteAddr, "request", c.RequestID)
	w := &binaryStream{c: c, control: http.NewResponseController(c.W)}
	err := a.o.Backups.Backup(c.R.Context(), w, withKey)
	if err == nil || c.Status == 0 {
		return err
	}
	a.Log.Error("backup was interrupted, so the client's backup file is incomplete; run the backup again", "request", c.RequestID, "err", err)
	panic(http.ErrAbortHandler)
}

// binaryStream answers with bytes as they come.
type binaryStream struct {
	c       *rest.Call
	control *http.ResponseController
}

func (s *binaryStream) Write(p []byte) (int, error) {
	if s.c.Status == 0 {
		s.c.W.Header().Set("Content-Type", "application/octet-stream")
		s.c.Status = http.StatusOK
		s.c.W.WriteHeader(http.StatusOK)
	}
	if err := s.control.SetWriteDeadline(time.Now().Add(tailWrite)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, rest.ErrGone
	}
	return s.c.W.Write(p)
}
