package logins

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/pubsub/logins/passhash"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/users"
)

// Limits of the logins of a hub.
const (
	MaxLogins   = 1000
	maxName     = 128  // bytes
	maxPassword = 1024 // bytes
	maxNetworks = 64   // of one login
)

const (
	prefix        = "mqtt-login/" // of the settings' keys; the name follows
	formatVersion = 1
)

// Login is a shared login as the settings hold it.
type Login struct {
	Version int    `json:"version"`
	Name    string `json:"-"`
	// Generation tells the login from an earlier one of the same name. Credential differs after each change of
	// the password or the networks.
	Generation string    `json:"generation"`
	Credential string    `json:"credential"`
	Created    time.Time `json:"created"`
	Changed    time.Time `json:"changed"`

	// SealedHash is empty if the login has no password.
	SealedHash []byte `json:"sealedHash,omitempty"`
	// Imported says that the hash is still Mosquitto's. Origin is the SHA-256 of that hash's text. It
	// outlasts the hash, so that importing a file again changes nothing.
	Imported bool   `json:"imported,omitempty"`
	Origin   []byte `json:"origin,omitempty"`

	// Anonymous lists the networks whose clients need no user name.
	Anonymous []netip.Prefix `json:"anonymous,omitempty"`

	// Topics says which topics the login has besides those of its rules.
	Topics rules.LoginTopics `json:"topics,omitempty"`
}

// Unreadable reports whether the setting is damaged or from a newer version. Such a login admits nobody.
func (l *Login) Unreadable() bool { return l.Version != formatVersion }

func decode(name string, value []byte) *Login {
	l := &Login{Name: name}
	if json.Unmarshal(value, l) != nil || l.Unreadable() {
		return &Login{Name: name}
	}
	return l
}

func decodeAll(values map[string][]byte, _ map[string]*Login) map[string]*Login {
	all := map[string]*Login{}
	for key, value := range values {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			all[name] = decode(name, value)
		}
	}
	return all
}

// CheckName returns why a login cannot have a name, or nil.
func CheckName(name string) error {
	isText := utf8.ValidString(name) && !strings.ContainsFunc(name, printable.Hides)
	switch {
	case name == "" || len(name) > maxName || !isText:
		return fmt.Errorf("the name of a login must be a text of 1 to %d bytes without control characters", maxName)
	case strings.Contains(name, "/"):
		return errors.New("the name of a login cannot contain /, because such a user name signs in a device by Azure's conventions")
	case slices.Contains([]string{"*", ".", ".."}, name):
		return fmt.Errorf("the name %s is reserved; choose another name for the login", name)
	}
	return nil
}

func checkPassword(password string) error {
	switch {
	case password == "" || len(password) > maxPassword || strings.Contains(password, "\x00"):
		return fmt.Errorf("a password must have 1 to %d bytes, and no null character", maxPassword)
	case users.LooksLikeSecret(password) || credential.IsToken(password):
		return errors.New("the password has the form of a user's secret or of a SAS token, so it would sign in a user or a device; choose another password")
	}
	return nil
}

// parseNetworks returns the distinct networks in a list, sorted. An address is a network of one.
func parseNetworks(texts []string) (all []netip.Prefix, _ error) {
	if len(texts) > maxNetworks {
		return nil, fmt.Errorf("a login can have at most %d networks; use larger networks", maxNetworks)
	}

	for _, text := range texts {
		network, err := netip.ParsePrefix(text)
		if a, notAddress := netip.ParseAddr(text); notAddress == nil {
			network, err = a.Unmap().Prefix(a.Unmap().BitLen())
		}

		switch {
		case err != nil || network.Addr().Is4In6():
			return nil, fmt.Errorf("%.60q is not a network; write one such as 192.168.1.0/24, or one address", text)
		case network.Bits() == 0:
			return nil, fmt.Errorf("the network %s would admit everybody without a password; name the network of your devices, such as 192.168.1.0/24", network)
		}
		all = append(all, network.Masked())
	}

	slices.SortFunc(all, netip.Prefix.Compare)
	return slices.Compact(all), nil
}

// account is a line of Mosquitto's password file.
type account struct{ name, hash string }

// parseFile reads Mosquitto's password file, whose lines are NAME:HASH or NAME:HASH:COMMENT. The error names
// the first bad line by its number, because a bad line may contain a password.
func parseFile(text string) (all []account, _ error) {
	const blank = " \t\r\x00"
	lineOf := map[string]int{}

	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line = strings.Trim(line, blank)
		if line == "" || line[0] == '#' {
			continue
		}

		name, fields, found := strings.Cut(line, ":")
		hash, _, _ := strings.Cut(fields, ":")
		a := account{name: strings.Trim(name, blank), hash: strings.Trim(hash, blank)}
		_, err := passhash.Parse(a.hash)

		switch {
		case !found:
			err = errors.New("it has no colon; each line must be USER:HASH, a comment or empty")
		case err != nil && endsWithHash(fields):
			err = errors.New("its user name contains a colon, which Mosquitto cannot read either; remove the line, and create that login with gemello mqtt logins set")
		case err == nil && lineOf[a.name] > 0:
			err = fmt.Errorf("line %d has the same user; remove one of them", lineOf[a.name])
		case err == nil:
			err = CheckName(a.name)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot import line %d of the password file: %w", i+1, err)
		}

		lineOf[a.name] = i + 1
		all = append(all, a)
	}

	if len(all) == 0 {
		return nil, errors.New("the password file has no users; give the file that password_file names in Mosquitto's configuration")
	}
	return all, nil
}

// endsWithHash reports whether a hash follows the last colon of a text.
func endsWithHash(text string) bool {
	_, err := passhash.Parse(text[strings.LastIndex(text, ":")+1:])
	return err == nil
}
