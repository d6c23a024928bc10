package apitest

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// MemoryUsers is an access.Store that several benches can share.
type MemoryUsers struct {
	mu       sync.Mutex
	accounts []users.Account
	signIns  []byte
}

// Users implements access.Store.
func (m *MemoryUsers) Users() *users.Directory {
	m.mu.Lock()
	defer m.mu.Unlock()
	return users.NewDirectory(m.accounts)
}

// CreateUser implements access.Store.
func (m *MemoryUsers) CreateUser(_ context.Context, a users.Account, _ device.Audit) error {
	if _, ok := m.Users().Find(a.Name); ok {
		return rest.ErrConflict
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.accounts = append(m.accounts, a)
	return nil
}

// UpdateUser implements access.Store.
func (m *MemoryUsers) UpdateUser(_ context.Context, name string, change func(users.User) (users.User, error), _ device.Audit) (users.Account, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.accounts, func(a users.Account) bool { return a.Name == name })
	if i < 0 {
		return users.Account{}, access.NoUser(name)
	}
	u, err := change(m.accounts[i].User)
	if err == nil {
		m.accounts[i].User = u
	}
	return m.accounts[i], err
}

// RotateUser implements access.Store.
func (m *MemoryUsers) RotateUser(ctx context.Context, name string, c users.Credentials, at time.Time, by device.Audit) (users.Account, error) {
	a, _ := m.Users().Find(name)
	if err := m.DeleteUser(ctx, name, by); err != nil {
		return a, err
	}
	a.Credentials, a.Rotated = c, at
	return a, m.CreateUser(ctx, a, by)
}

// DeleteUser implements access.Store.
func (m *MemoryUsers) DeleteUser(_ context.Context, name string, _ device.Audit) error {
	if _, ok := m.Users().Find(name); !ok {
		return access.NoUser(name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.accounts = slices.DeleteFunc(m.accounts, func(a users.Account) bool { return a.Name == name })
	return nil
}

// SignIns implements access.Store.
func (m *MemoryUsers) SignIns() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.signIns
}

// StoreSignIns implements access.Store.
func (m *MemoryUsers) StoreSignIns(_ context.Context, value func() []byte) error {
	v := value()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.signIns = v
	return nil
}

// ChangeSignIns implements access.Store.
func (m *MemoryUsers) ChangeSignIns(ctx context.Context, _ device.SettingChange, value func() []byte) error {
	return m.StoreSignIns(ctx, value)
}

// Audit implements access.Store.
func (m *MemoryUsers) Audit(context.Context, ...device.SettingChange) error { return nil }

// CatchUp implements access.Store.
func (m *MemoryUsers) CatchUp(context.Context) {}
