package mosquitto

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
)

// listener has the settings of one of Mosquitto's listeners that decide on its clients' topics.
type listener struct {
	passwordFile, aclFile string
	allowsAnonymous       bool
	userIsClientID        bool
	obstacle              error // names a line whose effect no rule can have
}

// config is what [FindACL] has read so far.
type config struct {
	dir         string // of the main file
	perListener bool
	common      listener    // has the security settings unless perListener is set
	listeners   []*listener // the first takes the settings before any "listener" line
}

func newConfig(dir string) *config { return &config{dir: dir, listeners: []*listener{{}}} }

// FindACL returns the ACL that applies to the users of a password file, by the mosquitto.conf in the same
// directory. The path is empty if there is no such configuration, or if it names no ACL.
func FindACL(passwordFile string) (path string, _ File, _ error) {
	c := newConfig(filepath.Dir(passwordFile))
	main := filepath.Join(c.dir, "mosquitto.conf")
	if _, err := os.Lstat(main); errors.Is(err, fs.ErrNotExist) {
		return "", File{}, nil
	}
	if err := c.read(main, true); err != nil {
		return "", File{}, err
	}

	all := c.listenersOf(passwordFile)
	file := File{RefusesAnonymous: true, UserIsClientID: all[0].userIsClientID}
	for _, l := range all {
		if l.obstacle != nil {
			return "", File{}, l.obstacle
		}

		hasOtherACL := l.aclFile != all[0].aclFile
		readsItOtherwise := l.aclFile != "" && l.userIsClientID != file.UserIsClientID
		if hasOtherACL || readsItOtherwise {
			return "", File{}, fmt.Errorf("the listeners in %s give the same users different topics, but a login has the same topics on every port", main)
		}
	}
	if path = all[0].aclFile; path == "" {
		return "", File{}, nil
	}

	// Anonymous clients may have their own listener, without a password file.
	file.RefusesAnonymous = !slices.ContainsFunc(c.listeners, func(l *listener) bool { return l.aclFile == path && l.allowsAnonymous })

	text, err := textfile.Text(path, textfile.HashComments)
	file.Text = string(text)
	return path, file, err
}

// UserIsClientID returns [File.UserIsClientID] by the mosquitto.conf beside a password file, for an ACL that
// is named by hand. People do that when [FindACL] fails, so the lines that can be read decide.
func UserIsClientID(passwordFile string) bool {
	c := newConfig(filepath.Dir(passwordFile))
	_ = c.read(filepath.Join(c.dir, "mosquitto.conf"), true)
	return slices.ContainsFunc(c.listenersOf(passwordFile), func(l *listener) bool { return l.userIsClientID })
}

// read applies the lines of a file. Mosquitto follows include_dir only in the main file.
func (c *config) read(name string, isMain bool) error {
	text, err := textfile.Text(name, textfile.HashComments)
	if err != nil {
		return textfile.Hidden(err) // a bridge's password may be in the file
	}

	for i, line := range strings.Split(string(text), "\n") {
		current, security := c.listeners[len(c.listeners)-1], &c.common
		if c.perListener {
			security = current
		}

		key, value := cutWord(line)
		first, _ := cutWord(value)
		switch key {
		case "per_listener_settings":
			c.perListener = first == "true"
		case "listener":
			c.listeners = append(c.listeners, &listener{})
		case "password_file", "plugin_opt_password_file":
			security.passwordFile = c.resolve(value)
		case "acl_file", "plugin_opt_acl_file":
			security.aclFile = c.resolve(value)
		case "allow_anonymous", "listener_allow_anonymous":
			security.allowsAnonymous = security.allowsAnonymous || first == "true"
		case "use_username_as_clientid":
			current.userIsClientID = first == "true"
		case "mount_point":
			current.obstacle = fmt.Errorf("line %d of %s confines clients to a mount point, which the hub does not have", i+1, name)
		case "plugin", "auth_plugin", "global_plugin", "plugin_load":
			if !isKnownPlugin(value) {
				security.obstacle = fmt.Errorf("line %d of %s loads a plugin that may limit the users' topics", i+1, name)
			}
		case "include_dir":
			if isMain {
				err = cmp.Or(err, c.readDir(c.resolve(value)))
			}
		}
	}
	return err
}

// isKnownPlugin reports whether a plugin of Mosquitto 2.1 either decides on no topic, or does so by an ACL file.
func isKnownPlugin(path string) bool {
	isNamed := func(name string) bool { return strings.Contains(path, "mosquitto_"+name) }
	return slices.ContainsFunc([]string{"acl_file", "password_file", "persist_sqlite", "sparkplug_aware"}, isNamed)
}

// readDir reads the files of an include_dir in Mosquitto's order, which goes by letters before their case.
func (c *config) readDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("cannot read the include_dir: %w", err)
	}
	slices.SortStableFunc(entries, func(a, b fs.DirEntry) int {
		return strings.Compare(strings.ToUpper(a.Name()), strings.ToUpper(b.Name()))
	})

	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".conf" {
			continue
		}
		if err := c.read(filepath.Join(dir, e.Name()), false); err != nil {
			return err
		}
	}
	return nil
}

// resolve returns the file that a setting names. A relative path starts at Mosquitto's working directory,
// which is unknown here. That is taken to be the directory of mosquitto.conf if the file is there, and
// otherwise this process's own.
func (c *config) resolve(path string) string {
	beside := filepath.Join(c.dir, path)
	if _, err := os.Lstat(beside); err == nil && !filepath.IsAbs(path) {
		return beside
	}
	return path
}

// listenersOf gives each listener the common settings, and returns those that use a password file. If none
// names that file, which may be a copy, it returns all of them.
func (c *config) listenersOf(passwordFile string) []*listener {
	if len(c.listeners) > 1 && *c.listeners[0] == (listener{}) {
		c.listeners = c.listeners[1:]
	}
	for _, l := range c.listeners {
		l.passwordFile, l.aclFile = cmp.Or(l.passwordFile, c.common.passwordFile), cmp.Or(l.aclFile, c.common.aclFile)
		l.allowsAnonymous, l.obstacle = l.allowsAnonymous || c.common.allowsAnonymous, cmp.Or(l.obstacle, c.common.obstacle)
	}

	wanted, _ := os.Stat(passwordFile) // a missing file is the same as no other
	using := slices.DeleteFunc(slices.Clone(c.listeners), func(l *listener) bool {
		named, _ := os.Stat(l.passwordFile)
		return !os.SameFile(named, wanted)
	})
	if len(using) == 0 {
		return c.listeners
	}
	return using
}
