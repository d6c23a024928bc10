package historyapi

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

// Sources implements pastsql.Service.
func (s *Service) Sources(ctx context.Context, user users.User) ([]string, error) {
	topics, err := s.Topics(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot list the tables of SQL queries: %w%.0w", err, device.ErrUnavailable)
	}
	topics = slices.DeleteFunc(slices.Sorted(slices.Values(topics)), isBuiltIn)
	all := append([]string{history.Devices, pastsql.Twins}, topics...)
	return slices.DeleteFunc(all, func(source string) bool { return s.permitSource(user, source) != nil }), nil
}

// HasTopic implements pastsql.Service.
func (s *Service) HasTopic(ctx context.Context, user users.User, name string) (bool, error) {
	if isBuiltIn(name) || s.permitSource(user, name) != nil {
		return false, nil
	}
	sources, err := s.Sources(ctx, user)
	return slices.Contains(sources, name), err
}

// isBuiltIn reports whether a name in FROM never means a topic.
func isBuiltIn(name string) bool {
	return strings.EqualFold(name, history.Devices) || name == pastsql.Twins
}
