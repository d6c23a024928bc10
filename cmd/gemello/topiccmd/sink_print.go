package topiccmd

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/duration"
)

func printAppliedSink(a *cli.App, out *sinkapi.Applied) error {
	s := &out.Sink
	var b strings.Builder
	source := "topic " + s.Topic
	if s.Definition.Alarms {
		source = "alarms"
	}
	fmt.Fprintf(&b, "%s %s: delivers %s to %s (%s)\n", out.Result, s.Name, source, config.OneLine(s.Destination), s.Kind)
	if out.Secret != "" {
		fmt.Fprintf(&b, "signing secret (shown only this once): %s\n", config.OneLine(out.Secret))
	}
	_, err := fmt.Fprint(a.Stdout, b.String())
	printSinkNotes(a, out.Notes)
	return err
}

func printSinkNotes(a *cli.App, notes []string) {
	for _, note := range notes {
		cli.PrintWrapped(a.Stderr, "note: %s\n", config.OneLine(note))
	}
}

func printSinks(a *cli.App, list []sinkapi.Status) error {
	if len(list) == 0 {
		fmt.Fprintln(a.Stderr, "there are no sinks; create one with gemello sink apply")
		return nil
	}
	w := cli.NewTable(a.Stdout)
	w.Printf("SINK\tTOPIC\tKIND\tSTATE\tLAG\tDELIVERED\tDEAD LETTERS\tDESTINATION\n")
	var problems strings.Builder
	for i := range list {
		s := &list[i]
		w.Printf("%s\t%s\t%s\t%s\t%s\t%d\t%d\t%s\n", s.Name, s.Topic, s.Kind, s.State, sinkLag(s), s.Delivered, s.DeadLetters, s.Destination)
		if s.Cause != "" {
			fmt.Fprintf(&problems, "%s (%s): %s\n", s.Name, s.State, config.OneLine(s.Cause))
		}
		if s.Warning != "" {
			fmt.Fprintf(&problems, "%s (warning): %s\n", s.Name, config.OneLine(s.Warning))
		}
	}
	if err := w.Flush(); err != nil || problems.Len() == 0 {
		return err
	}
	cli.PrintWrapped(a.Stdout, "\n%s", problems.String())
	return nil
}

func sinkLag(s *sinkapi.Status) string {
	if s.Lag == nil {
		return "unknown"
	}
	return strconv.FormatInt(*s.Lag, 10)
}

func printSink(a *cli.App, s *sinkapi.Status, links [][2]string) error {
	w := cli.NewTable(a.Stdout)
	line := func(label, value string) {
		if value != "" {
			w.Printf("%s\t%s\n", label, config.OneLine(value))
		}
	}
	line("name", s.Name)
	line("kind", s.Kind)
	line("destination", s.Destination)
	for _, o := range s.Definition.Options() {
		if !o.IsSet() || o.Secret && o.Key != "registry" || o.Key == s.Kind { // the node returns a registry without credentials
			continue
		}
		switch v := o.Value.(type) {
		case *string:
			line(o.Flag(), *v)
		case *[]string:
			line(o.Flag(), strings.Join(*v, ","))
		case *bool:
			line(o.Flag(), "true")
		}
	}
	line("state", s.State)
	line("cause", s.Cause)
	if !s.Since.IsZero() {
		line("failing since", s.Since.UTC().Format(time.RFC3339))
	}
	lag := sinkLag(s)
	if s.LagSeconds != nil && *s.LagSeconds >= 1 {
		lag += " (the oldest record is " + duration.Rough(time.Duration(*s.LagSeconds)*time.Second) + " old)"
	}
	line("lag", lag)
	line("delivered", strconv.FormatInt(s.Delivered, 10))
	line("skipped", strconv.FormatInt(s.Skipped, 10))
	line("dead letters", strconv.FormatInt(s.DeadLetters, 10))
	line("last retry", describeRetry(s.Retry))
	line("lost", strconv.FormatInt(s.Lost, 10))
	line("warning", s.Warning)
	for _, row := range links {
		line(row[0], row[1])
	}
	return w.Flush()
}
