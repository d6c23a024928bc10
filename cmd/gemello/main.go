package main

import (
	"context"
	"os"

	"github.com/gemello/gemello/edge/process"
)

func main() {
	if code, ok := process.Supervise(os.Args[1:]); ok {
		os.Exit(code)
	}
	os.Exit(execute(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}
