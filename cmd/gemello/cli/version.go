package cli

import "runtime/debug"

// VersionText is the linked version, else the module's (go install), else the commit
// that the binary was built from, else "dev".
func (a *App) VersionText() string {
	if a.Version != "" {
		return a.Version
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "dev"
	}
	return builtVersion(info)
}

func builtVersion(info *debug.BuildInfo) string {
	text := "dev"
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	var dirty bool
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision" && len(s.Value) >= 12:
			text = "dev-" + s.Value[:12]
		case s.Key == "vcs.modified":
			dirty = s.Value == "true"
		}
	}
	if dirty {
		text += "+changes"
	}
	return text
}
