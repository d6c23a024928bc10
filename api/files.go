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
	"github.com/gemello/gemello/internal/users"
)

// Files are what devices have uploaded. A name begins with the id of the device. Errors wrap
// device.ErrNoObject for a file that is not there.
type Files interface {
	// ListFiles returns files whose names begin with prefix, by name, and what the next page
	// begins with; "" at the end.
	ListFiles(ctx context.Context, prefix, from string, most int) (list []File, next string, err error)
	ReadFile(ctx context.Context, name string) (io.ReadCloser, error)
	// DeleteFile returns an error that wraps ErrConflict if the file is leased and force is false.
	DeleteFile(ctx context.Context, name string, force bool) error
	// FileURL is an address that anybody may read the file at until then, or write it.
	FileURL(name string, write bool, expires time.Time) (string, error)
	// FilesConnectionString is for Azure's storage tools; the host "" is the hub's first name.
	FilesConnectionString(host string) (string, error)
	// RotateFilesKey replaces the key of the hub's storage account on all nodes. The error wraps
	// ErrConflict if the account is an external one.
	RotateFilesKey(ctx context.Context, a device.Audit) error
}

// File is a file of a device.
type File struct {
	Name     string    `json:"name"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified"`
	// LeaseState is leased, expired, breaking or broken, or "" if the file has no lease.
	LeaseState string `json:"leaseState,omitempty"`
	// Written is when the content was written. Modified has only whole seconds, and also follows the metadata.
	Written time.Time `json:"-"`
}

// FileNotices tell services of files that came.
type FileNotices interface {
	// ReceiveFile locks the oldest notice; nil when there is none.
	ReceiveFile(ctx context.Context, a device.Audit) (*device.FileDelivery, error)
	// SettleFile ends a lock, or says device.ErrLockLost.
	SettleFile(ctx context.Context, lock string, o device.Outcome, a device.Audit) error
}

func (a *Admin) fileRoutes() []adminRoute {
	type methods = map[string]adminOperation
	missing := a.o.Files == nil
	// Only admins can download files, because an export of the devices is a file that contains keys.
	return []adminRoute{
		{"files", missing, methods{"GET": {"list_files", users.ReadHub, a.listFiles}}},
		{"files/{file}", missing, methods{"GET": {"get_file", users.Administer, a.getFile}, "DELETE": {"delete_file", users.Administer, a.deleteFile}}},
		{"files/{file}/url", missing, methods{"GET": {"file_url", users.Administer, a.fileURL}}},
		{"files-key/regenerate", missing, methods{"POST": {"rotate_files_key", users.Administer, a.rotateFilesKey}}},
	}
}

const (
	filesPage    = 1000
	maxFilesPage = 5000
)

func (a *Admin) listFiles(ctx context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	most, err := rest.PageSize(q.Get("limit"), filesPage, maxFilesPage)
	if err != nil {
		return err
	}
	list, next, err := a.filesOf(ctx, c.Group, q.Get("prefix"), q.Get("after"), most)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Files []File `json:"files"`
		Next  string `json:"next,omitempty"`
	}{append([]File{}, list...), next}))
}

// getFile streams a file. One that breaks off is cut off, so that nobody takes it for a whole.
func (a *Admin) getFile(_ context.Context, c *rest.Call) error {
	f, err := a.o.Files.ReadFile(c.R.Context(), c.Path[3])
	if err != nil {
		return err
	}
	defer f.Close()
	w := &binaryStream{c: c, control: http.NewResponseController(c.W)}
	if _, err := w.Write(nil); err != nil {
		return err
	}
	if _, err := io.Copy(w, f); err != nil && !errors.Is(err, rest.ErrGone) {
		a.Log.Error("a file download was interrupted, so the client received only part of the file; download the file again", "request", c.RequestID, "err", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

func (a *Admin) deleteFile(ctx context.Context, c *rest.Call) error {
	if err := a.o.Files.DeleteFile(ctx, c.Path[3], c.R.URL.Query().Get("force") == "true"); err != nil {
		return err
	}
	a.Log.Info("file deleted", "file", c.Path[3], "address", c.R.RemoteAddr, "request", c.RequestID)
	return c.Empty(http.StatusNoContent)
}

// Times that the address of a file is good for.
const (
	fileURLTime    = time.Hour
	maxFileURLTime = 7 * 24 * time.Hour
)

func (a *Admin) fileURL(_ context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	expires := fileURLTime
	if text := q.Get("seconds"); text != "" {
		n, err := strconv.Atoi(text)
		expires = time.Duration(n) * time.Second
		if err != nil || n < 1 || expires > maxFileURLTime {
			return fmt.Errorf("%w: the parameter 'seconds' must be a number from 1 to %d, not %.20q", device.ErrArgument, int(maxFileURLTime.Seconds()), text)
		}
	}
	until := a.Now().Add(expires)
	address, err := a.o.Files.FileURL(c.Path[3], q.Get("write") == "true", until)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		URL     string    `json:"url"`
		Expires time.Time `json:"expires"`
	}{address, until.UTC().Truncate(time.Second)}))
}

func (a *Admin) rotateFilesKey(ctx context.Context, c *rest.Call) error {
	if err := a.o.Files.RotateFilesKey(ctx, c.Audit); err != nil {
		return err
	}
	a.Log.Info("storage account key rotated", "address", c.R.RemoteAddr, "request", c.RequestID)
	return c.Empty(http.StatusNoContent)
}

// isFileNotice reports whether the path is below the notices of files.
func isFileNotice(c *rest.Call) bool {
	return c.Word(0, "messages") && c.Word(1, "serviceBound") && c.Word(2, "filenotifications")
}

func (s *Service) receiveFile(ctx context.Context, c *rest.Call) error {
	if s.files == nil {
		return rest.ErrNotYet
	}
	n, err := s.files.ReceiveFile(ctx, c.Audit)
	if err != nil {
		return err
	}
	if n == nil {
		return c.Empty(http.StatusNoContent)
	}
	h := c.W.Header()
	rest.SetETag(h, n.Lock)
	h.Set("iothub-enqueuedtime", rest.Stamp(n.Enqueued))
	return c.Reply(http.StatusOK, rest.Marshal(n.FileNotice))
}

func (s *Service) settleFile(o device.Outcome) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		if s.files == nil {
			return rest.ErrNotYet
		}
		if err := s.files.SettleFile(ctx, rest.BareETag(c.Path[3]), o, c.Audit); err != nil {
			return err
		}
		return c.Empty(http.StatusNoContent)
	}
}
