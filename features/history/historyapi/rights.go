package historyapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/topicname"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// Permit implements pastsql.Service.
func (s *Service) Permit(user users.User, q *past.Query) error {
	for _, source := range q.Sources {
		if err := s.permitSource(user, source); err != nil {
			return err
		}
	}
	if q.ReadsTwin {
		if err := api.CheckRightsInGroup(s.Hub, user, users.ReadHub); err != nil {
			return fmt.Errorf("the query reads $twin: %w", err)
		}
	}
	return nil
}

func (s *Service) permitSource(user users.User, source string) error {
	if source == history.Devices || source == pastsql.Twins {
		return api.CheckRightsInGroup(s.Hub, user, users.ReadHub) // permittedReader applies the group
	}
	if err := topicname.Check(source); err != nil {
		return fmt.Errorf("%w: invalid topic name %.40q: %w; a topic name must have %s", rest.ErrSQL, source, err, topicname.Allowed)
	}
	if user.MayReadGroupRows(s.Hub, source) { // permittedReader selects the rows
		if s.Ties.Of(source).IsZero() {
			return fmt.Errorf("%w: topic %q does not exist, or its rows are not tied to groups; ask an admin to run '%s'", rest.ErrForbidden, source,
				shellword.Gemello("topic", "set").Operands(source).With("--tie", "COLUMN"))
		}
	} else if err := api.CheckRights(s.Hub, user, users.ReadTopics, source); err != nil {
		return err
	}
	if eventlog.ClosedTopic(s.Hub, source) || s.Closed != nil && s.Closed(s.Hub, source) || source == eventlog.NamesOf(s.Hub).DeviceLog {
		return fmt.Errorf("%w: topic %q contains internal state and cannot be queried; for the messages of devices, use FROM devices", rest.ErrForbidden, source)
	}
	return nil
}

// permittedReader opens only the sources that a user may read, and only the devices and rows of the user's group. The
// rights then hold even if a query should read a source that it has not declared.
type permittedReader struct {
	service *Service
	user    users.User
	group   *groupScope // nil unless the user is limited
	grant   *budget.Grant
}

// Open implements history.Reader.
func (r permittedReader) Open(ctx context.Context, source string, f history.Filter) (s *history.Snapshot, err error) {
	if err := r.service.permitSource(r.user, source); err != nil {
		return nil, err
	}
	if source == pastsql.Twins {
		return r.service.openTwins(r.user, f)
	}
	if r.service.readsGroupRows(r.user, source) {
		return r.openGroupRows(ctx, source, f)
	}
	inGroup := r.group != nil && source == history.Devices
	var young newcomers
	if inGroup {
		if young, err = r.group.narrow(ctx, &f); err != nil {
			return nil, err
		}
	}

	// The doubts come first, because a repair ends a doubt together with writing the row.
	doubtful, err := r.service.DoubtsOf(ctx, r.user, source)
	if err != nil {
		return nil, err
	}
	s, err = r.service.readerFor(r.user, soFarReader{r.service, r.user, r.grant}).Open(ctx, source, f)
	if err == nil {
		addDoubts(s, doubtful, f)
	}
	if err == nil && inGroup {
		young.hideEarlierDevices(s)
	}
	if err == nil && source == history.Devices && r.service.Stale != nil {
		s.Warnings = append(s.Warnings, r.service.Stale(f, s)...)
	}
	if err == nil {
		s.Warnings = append(s.Warnings, r.service.HeldBack(r.user, source)...)
	}
	// The topic is not looked up first, because after a restore it may have a history but no log.
	if errors.Is(err, eventlog.ErrNoTopic) {
		if hint := spelling.DidYouMean(source, []string{history.Devices}); hint != "" {
			return nil, fmt.Errorf("%w: topic %q does not exist%s", device.ErrNoObject, source, hint)
		}
		err = api.WithoutHints(r.user, cmp.Or(r.service.FindTopic(ctx, source), err))
	}
	return s, err
}
