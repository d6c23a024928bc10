package hub

import (
	"bufio"
	"bytes"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// ReadUsers reads lines of USER:PASSWORD and, after blanks, grants. Who has none
// may do everything. A password holds no blanks. Errors hold no password; they begin
// with key, the setting that names the file.
func ReadUsers(key, file string) ([]logserver.User, map[string][]access.Grant, error) {
	b, err := textfile.SecretText(file, textfile.HashComments)
	if err != nil {
		return nil, nil, config.Usagef("%s: %v; specify a readable file with one USER:PASSWORD [GRANT …] per line", key, err)
	}
	var users []logserver.User
	grants := make(map[string][]access.Grant)
	seen := make(map[string]bool)
	lines := bufio.NewScanner(bytes.NewReader(b))
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}
		words := strings.Fields(line)
		name, password, ok := strings.Cut(words[0], ":")
		switch {
		case !ok || name == "" || password == "":
			return nil, nil, config.Usagef("%s: %s:%d: invalid line; expected USER:PASSWORD [GRANT …]", key, file, n)
		case seen[name]:
			return nil, nil, config.Usagef("%s: %s:%d: user %q is listed twice; remove one of the lines", key, file, n, name)
		}
		seen[name] = true
		users = append(users, logserver.User{Name: name, Password: password})
		for _, word := range words[1:] {
			g, err := access.ParseGrant(word)
			if err != nil {
				// Not the word: who puts a blank into a password would read it here.
				return nil, nil, config.Usagef("%s: %s:%d: invalid grant for user %q; use read:PREFIX, write:PREFIX or admin:PREFIX, with * for all topics", key, file, n, name)
			}
			grants[name] = append(grants[name], g)
		}
	}
	if len(users) == 0 {
		return nil, nil, config.Usagef("%s: %s contains no users; add one USER:PASSWORD [GRANT …] per line", key, file)
	}
	return users, grants, lines.Err()
}
