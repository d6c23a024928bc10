package process

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/manifest"
)

// settings are the settings of a process module.
type settings struct {
	Program string
	Args    []string
}

// Variables that make the dynamic linker, the C library, a shell or an interpreter load other code
// than the installed program. No such list is complete, so the sandbox does not depend on this one.
var (
	forbiddenPrefixes = strings.Fields(`LD_ DYLD_ BASH_ PYTHON PERL RUBY LUA_ CORECLR_ COR_ GLIBC_`)
	forbiddenNames    = strings.Fields(`PATH HOME ENV IFS CDPATH SHELLOPTS BASHOPTS PS4 ZDOTDIR GCONV_PATH LOCPATH NLSPATH
		GETCONF_DIR HOSTALIASES MALLOC_TRACE OPENSSL_CONF OPENSSL_ENGINES OPENSSL_MODULES NODE_OPTIONS NODE_PATH CLASSPATH
		JAVA_TOOL_OPTIONS _JAVA_OPTIONS JDK_JAVA_OPTIONS DOTNET_STARTUP_HOOKS DOTNET_ADDITIONAL_DEPS GEM_PATH GEM_HOME
		PHPRC PHP_INI_SCAN_DIR TCLLIBPATH`)
	harmlessNames = strings.Fields(`PYTHONUNBUFFERED PYTHONDONTWRITEBYTECODE PYTHONIOENCODING PYTHONUTF8`)
)

// parseSettings returns the settings of a module, or an error if they or its variables are invalid.
func parseSettings(m manifest.Module) (settings, error) {
	var s settings
	if err := json.Unmarshal(m.Settings, &s); err != nil {
		return s, manifest.Unreadable("settings.program must be a string, and settings.args a list of strings")
	}
	s.Program = cmp.Or(s.Program, m.Image)
	switch {
	case s.Program == "":
		return s, manifest.Unreadable("settings.program is missing; name a program in the gateway's directory edge.programs")
	case !isPlainName(s.Program):
		return s, manifest.Unreadable("settings.program %.128q is not a plain name; name a program in the gateway's directory edge.programs, without a path", s.Program)
	case strings.Contains(strings.Join(s.Args, ""), "\x00"):
		return s, manifest.Unreadable("settings.args must not contain NUL")
	}
	for _, v := range m.Env {
		if isForbidden(v.Name) {
			return s, manifest.Unreadable("a process module cannot set the variable %.128q, which changes what code runs; set it in a script in edge.programs", v.Name)
		}
	}
	return s, nil
}

func isPlainName(name string) bool {
	for i, c := range []byte(name) {
		if !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_' || i > 0 && (c == '-' || c == '.' || c == '+')) {
			return false
		}
	}
	return len(name) <= 255
}

func isForbidden(name string) bool {
	name = strings.ToUpper(name)
	return !slices.Contains(harmlessNames, name) && (slices.Contains(forbiddenNames, name) ||
		slices.ContainsFunc(forbiddenPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }))
}
