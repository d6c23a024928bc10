package servecmd

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

// parentFlag ties a process to the one that started it and holds the other end of its
// standard input: however that one ends, this one does, too.
type parentFlag bool

func (p *parentFlag) add(fs *pflag.FlagSet) {
	fs.BoolVar((*bool)(p), cli.ParentFlagName, false, "exit when standard input is closed, and ignore interrupts")
	_ = fs.MarkHidden(cli.ParentFlagName) // it was added above
}

// interruptible is [cli.App.Interruptible] for such a process. Ctrl-C reaches all processes of a
// terminal, so interrupts are not for it.
func (p parentFlag) interruptible(ctx context.Context, a *cli.App) (context.Context, context.CancelFunc) {
	if !p {
		return a.Interruptible(ctx)
	}
	signal.Ignore(os.Interrupt)
	go func() {
		_, _ = io.Copy(io.Discard, a.Stdin) // its end is all that counts
		// An orderly end would wait for the other processes, which end as well.
		a.Exit(cli.ExitFailed)
	}()
	return signal.NotifyContext(ctx, syscall.SIGTERM)
}
