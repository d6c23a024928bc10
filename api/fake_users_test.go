package api

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/users"
)

// memoryUsers is an access.Store that several benches can share.
type memoryUsers struct {
	mu       sync.Mutex
	accounts []users.Account
	signIns  []byte
}

func (m *memoryUsers) Users() *users.Directory {
	m.mu.Lock()
	defer m.mu.Unlock()
	return users.NewDirectory(m.accounts)
}

func (m *memoryUsers) CreateUser(_ context.Context, a users.Account, _ device.Audit) error {
	if _, ok := m.Users().Find(a.Name); ok {
		return rest.ErrConflict
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.accounts = append(m.accounts, a)
	return nil
}

func (m *memoryUsers) RotateUser(ctx context.Context, name string, c users.Credentials, at time.Time, by device.Audit) (users.Account, error) {
	a, _ := m.Users().Find(name)
	if err := m.DeleteUser(ctx, name, by); err != nil {
		return a, err
	}
	a.Credentials, a.Rotated = c, at
	return a, m.CreateUser(ctx, a, by)
}

func (m *memoryUsers) DeleteUser(_ context.Context, name string, _ device.Audit) error {
	if _, ok := m.Users().Find(name); !ok {
		return access.NoUser(name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.accounts = slices.DeleteFunc(m.accounts, func(a users.Account) bool { return a.Name == name })
	return nil
}

func (m *memoryUsers) SignIns() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.signIns
}

func (m *memoryUsers) StoreSignIns(_ context.Context, value func() []byte) error {
	v := value()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.signIns = v
	return nil
}

func (m *memoryUsers) CatchUp(context.Context) {}

// withUsers gives a bench a store of users.
func withUsers(m *memoryUsers) func(*AdminOptions) {
	return func(o *AdminOptions) { o.Users, o.HubName, o.Random = m, "gemello", nil }
}

// createUser creates a user and returns the secret.
func (b *adminBench) createUser(name string, role users.Role, topics ...string) string {
	b.t.Helper()
	w := b.call("POST", "/api/v1/users", string(rest.Marshal(users.User{Name: name, Role: role, Topics: topics})))
	var out struct{ Secret string }
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != 201 {
		b.t.Fatalf("create %s: %d %s", name, w.Code, w.Body)
	}
	return out.Secret
}

// as makes a request below /api/v1 with a user's secret.
func (b *adminBench) as(secret, method, path, body string, header ...string) *httptest.ResponseRecorder {
	b.t.Helper()
	return b.call(method, "/api/v1/"+path, body, append([]string{"Authorization", "Bearer " + secret}, header...)...)
}
