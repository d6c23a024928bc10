package backups

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/users"
)

// maxBody leaves room for a session token.
const maxBody = 16 << 10

const auditTimeout = 2 * time.Second

func (s *service) routes(a *api.Admin) []rest.Route {
	create := func(_ context.Context, c *rest.Call) error {
		ctx, cancel := a.Endless(c) // a backup can take hours
		defer cancel()
		return s.create(ctx, c)
	}

	return []rest.Route{
		{Method: http.MethodGet, Path: "backups", Name: "show_backups", Right: users.ReadHub, Handle: s.show},
		{Method: http.MethodPost, Path: "backups", Name: "create_backup", Right: users.Administer, Handle: create},
	}
}

func (s *service) show(ctx context.Context, c *rest.Call) error {
	st := s.status()
	st.Unprotected = s.isUnprotected(ctx, &st)
	if !c.User.May(users.Administer) {
		conceal(&st)
	}
	return c.Reply(http.StatusOK, rest.Marshal(st))
}

// conceal removes the locations from a status.
func conceal(st *backupapi.Status) {
	st.Location = ""
	if st.Failure != "" {
		st.Failure = "only admins can see the error"
	}

	if st.Last != nil {
		st.Last = new(*st.Last)
		st.Last.Location, st.Last.Warning = "", ""
	}
}

func (s *service) create(ctx context.Context, c *rest.Call) error {
	var r backupapi.Request
	if err := c.Decode(maxBody, &r); err != nil {
		return err
	}

	r.Location = cmp.Or(r.Location, s.configured())
	if problem := s.refusal(r.Location); problem != "" {
		return fmt.Errorf("%s%.0w", problem, device.ErrArgument)
	}

	s.audit(ctx, r, c.Audit)

	result, err := s.take(ctx, r, false)
	if err != nil {
		return fmt.Errorf("%s%.0w", err.Error(), rest.ErrConflict)
	}
	return c.Reply(http.StatusOK, rest.Marshal(result))
}

// audit notes a request, because whoever has a backup has the hub's data. A log that takes no records must not
// prevent the backup, which may be the last chance to save the hub.
func (s *service) audit(ctx context.Context, r backupapi.Request, by device.Audit) {
	ctx, cancel := context.WithTimeout(ctx, auditTimeout)
	defer cancel()

	change := device.SettingChange{Setting: "backups", Action: "backup", Object: "backups", Audit: by}
	if r.WithKey {
		change.Action = "backup-with-key"
	}
	err := s.p.Actors.SharedSettings().Audit(ctx, change)
	if err != nil {
		s.p.Logger.Warn("cannot add a backup to the audit trail", "err", err)
	}
	s.p.Logger.Info("backup started", "location", r.Location, "key", r.WithKey, "by", by.Actor)
}

// refusal returns why the node does not even try a backup, or "".
func (s *service) refusal(location string) string {
	switch off := s.whyOff(); {
	case s.p.Log.Remote():
		return off + "; to save its devices and settings, run gemello backup FILE"
	case off != "":
		return "the node makes no backups, because " + off
	}
	return locationRefusal(location)
}

// locationRefusal returns why the node cannot use a location, or "".
func locationRefusal(location string) string {
	switch {
	case location == "":
		return "the node has no backup.location; give the location of the backup"
	case config.IsBucket(location) && !config.IsPlainS3(location):
		return "the location must be a folder or s3://BUCKET/PREFIX; give the server and the credentials of a bucket in the backup.s3 keys"
	case !config.IsBucket(location) && !filepath.IsAbs(location):
		return "the location must be an absolute path on the node's machine, or s3://BUCKET/PREFIX"
	}
	return ""
}
