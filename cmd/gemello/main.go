package main

import (
	"context"
	"os"

	"github.com/gemello/gemello/edge/process"
)

// version is set at link time (-ldflags "-X main.version=v1.2.3").
var version = ""

func main() {
	if code, ok := process.Supervise(os.Args[1:]); ok {
		os.Exit(code)
	}
	a := &app{
		stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr, lookupEnv: os.LookupEnv, environ: os.Environ,
		executable: os.Executable, exit: os.Exit, version: version,
	}
	os.Exit(a.run(context.Background(), os.Args[1:]))
}
