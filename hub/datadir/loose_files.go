package datadir

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"

	"github.com/gemello/gemello/hub/config"
)

// SecretFiles lists the files that hold what others must not know or change: those
// of the data directory and those that the configuration names.
func SecretFiles(cfg *config.Config, data string) []string {
	files := []string{data, filepath.Join(data, TokenFile), filepath.Join(data, HubKeyFile), cfg.Secrets.KeyFile, cfg.TLS.Key, cfg.Log.AuthFile, cfg.Log.SASL.PasswordFile, cfg.Log.SASL.TokenFile, cfg.Log.SASL.CredentialsFile, cfg.Log.TLS.Key, cfg.Files.AccountKeyFile, cfg.History.S3.SecretKeyFile, cfg.History.S3.SessionTokenFile}
	for i := range cfg.Bridges {
		files = append(files, cfg.Bridges[i].PasswordFile)
	}
	for i := range cfg.Webhooks {
		files = append(files, cfg.Webhooks[i].AuthorizationFile)
	}
	return append(files, privateKeyFiles(data)...)
}

// WarnLooseFiles tells of secrets that other users of the machine may read or
// change. They are used all the same: whoever mounts them may have a reason.
func WarnLooseFiles(logger *slog.Logger, files []string) {
	for _, name := range files {
		if name == "" {
			continue
		}
		st, err := os.Stat(name) // of what a link leads to
		if err != nil {
			continue // its user says so
		}
		if what := loose(st, os.Geteuid()); what != "" {
			logger.Warn("other users of this machine can access a secret file; restrict the file to the node's user, for example with chmod 600", "file", name, "cause", what)
		}
	}
}

// loose says who else may read or change a file of this user, "" when nobody may.
// A group that may read it was given that right on purpose.
func loose(st fs.FileInfo, user int) string {
	if runtime.GOOS == "windows" {
		return ""
	}
	perm := st.Mode().Perm()
	owner, known := ownerOf(st)
	switch foreign := known && owner != user; {
	case foreign && owner != 0:
		return fmt.Sprintf("the file is owned by user %d, who can change it; use chown to give it to the user that runs the node", owner)
	case foreign && st.IsDir():
		// Root has given this volume to the node's group, and makePrivate protects what is on it.
		if perm&0o002 != 0 {
			return fmt.Sprintf("the directory has mode %04o, so every user can replace its files; run chmod o-w on it as root", perm)
		}
	case perm&0o027 != 0:
		return fmt.Sprintf("the file has mode %04o; remove access for other users with chmod %s", perm, tight(st))
	}
	return ""
}

func tight(st fs.FileInfo) string {
	if st.IsDir() {
		return "700"
	}
	return "600"
}
