package historyapi

import (
	"context"

	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/doubts"
)

// DoubtsOf implements pastsql.Service.
func (s *Service) DoubtsOf(ctx context.Context, user users.User, source string) (doubts.Table, error) {
	if s.Doubts == nil || source == history.Devices {
		return doubts.Table{}, nil
	}

	table, err := s.Doubts(ctx, source)
	table.Concealed = !user.May(users.ReadHub)
	return table, err
}
