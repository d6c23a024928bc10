package statusapi

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/users"
)

// maxRestoreBody leaves room for a session token.
const maxRestoreBody = 16 << 10

// Restorer mends the files of a history. Both methods add an entry to the audit trail.
type Restorer interface {
	// Restore reads all files, and takes those that are missing or damaged from the backups.
	Restore(ctx context.Context, r RestoreRequest, by device.Audit) (Restored, error)
	// DeleteSetAside deletes the histories that restores have replaced.
	DeleteSetAside(ctx context.Context, by device.Audit) (DeletedAside, error)
}

// RestoreRequest says where the backups are.
type RestoreRequest struct {
	// Location is an absolute path on the node's machine, or s3://BUCKET/PREFIX. If it is empty, it is backup.location,
	// or else that of the last backup.
	Location string `json:"location,omitempty"`
	// S3 replaces all backup.s3 keys of the node. It may be nil.
	S3 *config.BackupS3 `json:"s3,omitempty"`
	// GiveUp takes the files that no backup has out of the history.
	GiveUp bool `json:"giveUp,omitempty"`
}

// Restored is the result of a [RestoreRequest].
type Restored struct {
	Checked int        `json:"checked"`
	Files   []LostFile `json:"files"`
	Warning string     `json:"warning,omitempty"`
}

// LostFile is a file that was missing or damaged.
type LostFile struct {
	Source string `json:"source"`
	// File is a path or a URL. It is that of the source's folder if the manifests were lost.
	File    string `json:"file"`
	Outcome string `json:"outcome"`
}

// The outcomes for a [LostFile].
const (
	TakenFromBackup = "restored"
	GivenUp         = "givenUp"
	StillLost       = "lost"
)

// DeletedAside counts the files of the histories that were set aside.
type DeletedAside struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
}

// RestoreRoutes returns the routes of a restorer. endless is api.Admin.Endless.
func RestoreRoutes(h Restorer, endless func(*rest.Call) (context.Context, context.CancelFunc)) []rest.Route {
	restore := func(_ context.Context, c *rest.Call) error {
		var r RestoreRequest
		if err := c.Decode(maxRestoreBody, &r); err != nil {
			return err
		}

		ctx, cancel := endless(c)
		defer cancel()
		result, err := h.Restore(ctx, r, c.Audit)
		if err != nil {
			return err
		}
		return c.Reply(http.StatusOK, rest.Marshal(result))
	}

	deleteAside := func(_ context.Context, c *rest.Call) error {
		ctx, cancel := endless(c)
		defer cancel()
		deleted, err := h.DeleteSetAside(ctx, c.Audit)
		if err != nil {
			return err
		}
		return c.Reply(http.StatusOK, rest.Marshal(deleted))
	}

	return []rest.Route{
		{Method: http.MethodPost, Path: "history/restore", Name: "restore_history", Right: users.Administer, Handle: restore},
		{Method: http.MethodDelete, Path: "history/set-aside", Name: "delete_set_aside_history", Right: users.Administer, Handle: deleteAside},
	}
}
