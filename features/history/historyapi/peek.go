package historyapi

import (
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

var _ pastsql.Peeker = (*Service)(nil)

// Peek implements pastsql.Peeker.
func (s *Service) Peek(user users.User) (history.Reader, func()) {
	scope := s.newPlace(user, nil).group
	return permittedReader{s, user, scope}, scope.close
}
