package hub

import (
	"os"
	"os/exec"
	"sync"

	"github.com/gemello/gemello/hub/datadir"
)

// program returns the word that starts this binary in a shell: "gemello" if PATH leads to this
// file, and its absolute path otherwise. The console begins its commands with it.
var program = sync.OnceValue(func() string {
	const name = "gemello"
	self, err := os.Executable()
	if err != nil {
		return name
	}
	if found, err := exec.LookPath(name); err == nil && datadir.IsSameFile(found, self) {
		return name
	}
	return self
})
