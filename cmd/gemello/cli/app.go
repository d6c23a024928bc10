package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/sockets"
)

// Exit codes of every command.
const (
	ExitDone    = 0
	ExitFailed  = 1
	ExitUsage   = 2
	ExitDiffers = 3 // only gemello diff
)

// ErrDiffers ends the program with [ExitDiffers], and without a message.
var ErrDiffers = errors.New("the hub differs from the folder")

// App is what a command sees of the process around it.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	LookupEnv      func(string) (string, bool)
	Environ        func() []string
	Executable     func() (string, error) // the binary that child processes run
	Exit           func(code int)         // ends the process at once
	Version        string                 // as set at link time; see VersionText
	Progress       *Progress              // nil: nobody watches

	// Network leads to the node's admin listener, and to the log that a restore fills. Nil is the machine's.
	Network sockets.Network
	// NoSignals is for a command that shares its process, as in a simulation. Only its context interrupts it.
	NoSignals bool
}

// Interruptible ends the context at the first interrupt or termination signal;
// after stop, or after that first one, a second signal ends the process.
func (a *App) Interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	if a.NoSignals {
		return context.WithCancel(ctx)
	}

	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// SelfCommand is how a shell calls this program.
func SelfCommand() string { return Self().String() }

// Self returns the command that runs this program with some arguments. It calls the program by its name
// when that leads here, else as it was called.
func Self(arguments ...string) shellword.Command {
	const name = "gemello"
	if found, err := exec.LookPath(name); err == nil {
		a, errA := os.Stat(found)
		b, errB := os.Stat(os.Args[0])
		if errB != nil || errA == nil && os.SameFile(a, b) {
			return shellword.Gemello(arguments...)
		}
	}
	return shellword.Command{os.Args[0]}.With(arguments...)
}
