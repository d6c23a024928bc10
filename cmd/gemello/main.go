package main

import (
	"context"
	"os"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/root"
	"github.com/gemello/gemello/edge/process"
)

// version is set at link time (-ldflags "-X main.version=v1.2.3").
var version = ""

func main() {
	if code, ok := process.Supervise(os.Args[1:]); ok {
		os.Exit(code)
	}
	a := &cli.App{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, LookupEnv: os.LookupEnv, Environ: os.Environ,
		Executable: os.Executable, Exit: os.Exit, Version: version,
	}
	os.Exit(root.Run(context.Background(), a, os.Args[1:]))
}
