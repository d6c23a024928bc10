package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	binary := flag.String("binary", "bin/gemello", "gemello binary to measure")
	profile := flag.String("profile", "", "write a CPU profile of the main workloads to this file, instead of the report")
	data := flag.String("data", "", "keep the rows of the benchmark years in this directory, and use those of an earlier report")
	saved := flag.Bool("saved", false, "measure nothing, and write the tables from the saved results")
	flag.Usage = func() {
		fmt.Fprintln(flag.CommandLine.Output(), "usage, at the top of the source: go run ./bench/report [flags] [BENCHMARK …]")
		flag.PrintDefaults()
	}
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch {
	case *profile != "":
		err = writeProfile(ctx, *binary, *profile)
	case *saved:
		err = writePages(".")
	default:
		if err = measure(ctx, *binary, *data, flag.Args()); err == nil {
			err = writePages(".")
		}
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1)
	}
}
