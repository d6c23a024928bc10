//go:build lives

package lives

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/root"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/test/lives/model"
)

// command is a call of gemello. The owner uses the real commands, so a transcript shows what has really run.
type command struct {
	args  []string
	stdin string
}

func gemello(args ...string) command { return command{args: args} }

func (c command) with(args ...string) command {
	c.args = slices.Concat(c.args, args)
	return c
}

func (c command) reading(stdin string) command {
	c.stdin = stdin
	return c
}

func (c command) String() string {
	line := "gemello"
	for _, arg := range c.args {
		line += " " + shellword.Quote(arg)
	}
	if c.stdin != "" {
		line += " <<'END'\n" + strings.TrimSpace(c.stdin) + "\nEND"
	}
	return line
}

// commandError is a command that has failed.
type commandError struct {
	command
	exitCode int
	stderr   string
}

func (e *commandError) Error() string {
	return fmt.Sprintf("%s: %s", e.command, strings.TrimSpace(e.stderr))
}

// isRefusal reports whether the hub has rejected the command, so that repeating it is useless.
func (e *commandError) isRefusal() bool {
	refusals := regexp.MustCompile(`\((\w*NotFound|\w*Invalid\w*|\w*AlreadyExists)\)|because they would lose values`)
	return e.exitCode == cli.ExitUsage || refusals.MatchString(e.stderr)
}

// runOnce runs a command against the next node, unless the command names a directory itself.
func (l *life) runOnce(c command) (stdout []byte, failure *commandError) {
	if !slices.Contains(c.args, "--data") {
		c = c.with("--data", l.nextNode().dir)
	}
	ctx, cancel := context.WithTimeout(context.Background(), giveUpAfter)
	defer cancel()
	return l.runUntil(ctx, c)
}

func (l *life) runUntil(ctx context.Context, c command) (stdout []byte, failure *commandError) {
	var out, errs bytes.Buffer
	code := root.Run(ctx, &cli.App{
		Stdin: strings.NewReader(c.stdin), Stdout: &out, Stderr: &errs, Network: l.outside, NoSignals: true,
		LookupEnv: func(string) (string, bool) { return "", false },
		Environ:   func() []string { return nil },
	}, c.args)

	l.debug(out.String() + errs.String())
	if code != cli.ExitDone {
		return nil, &commandError{c, code, errs.String()}
	}
	return out.Bytes(), nil
}

// try runs a command of the owner, and repeats it while the hub is unavailable. It returns the
// refusal if the hub rejects the command.
func (l *life) try(c command) (stdout []byte, refusal error) {
	l.note("%s", c)
	l.insist(func() error {
		out, failure := l.runOnce(c)
		switch {
		case failure == nil:
			stdout = out
		case failure.isRefusal():
			refusal = failure
			l.note("refused: %s", strings.TrimSpace(failure.stderr))
		default:
			return failure
		}
		return nil
	})
	return stdout, refusal
}

// run is like try for a command that the hub must accept.
func (l *life) run(c command) []byte {
	stdout, refusal := l.try(c)
	l.check(refusal)
	return stdout
}

// read runs a command that changes nothing, and returns its JSON. The transcript leaves it out.
func (l *life) read(c command) (stdout []byte) {
	l.debug(c.String())
	l.insist(func() error {
		out, failure := l.runOnce(c.with("--json"))
		if failure != nil {
			return failure
		}
		stdout = out
		return nil
	})
	return stdout
}

// ask is like read, and decodes the JSON.
func (l *life) ask(c command, answer any) {
	l.check(json.Unmarshal(l.read(c), answer))
}

// query runs SQL. A check can need hundreds of queries, and a request is much quicker than a command.
func (l *life) query(sql string, within model.Span, answer any) {
	l.debug(gemello("sql", sql, "--from", timeFlag(within.From), "--to", timeFlag(within.To)).String())
	l.post("/sql", object{"query": sql, "from": timeFlag(within.From), "to": timeFlag(within.To)}, answer)
}

// post calls a route of the admin API, and repeats the call until it succeeds.
func (l *life) post(route string, body, answer any) {
	l.insist(func() error {
		text, err := l.request(l.nextNode(), http.MethodPost, "/api/v1"+route, jsonOf(body))
		l.debug(string(text))
		if err == nil && answer != nil {
			l.check(json.Unmarshal(text, answer))
		}
		return err
	})
}

// awaitReady waits until every node that is up says that it is ready.
func (l *life) awaitReady() {
	for _, n := range l.nodes {
		if n.isUp() {
			l.insist(func() error {
				_, err := l.request(n, http.MethodGet, "/readyz", "")
				return err
			})
		}
	}
}

func (l *life) request(n *node, method, path, body string) ([]byte, error) {
	return l.requestUntil(context.Background(), n, method, path, body)
}

func (l *life) requestUntil(ctx context.Context, n *node, method, path, body string) ([]byte, error) {
	token, err := os.ReadFile(n.info.TokenFile)
	l.check(err)
	request, err := http.NewRequestWithContext(ctx, method, n.info.Admin+path, strings.NewReader(body))
	l.check(err)
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))

	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{DialContext: l.outside.DialContext, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s on %s: %s: %s", method, path, n.name(), response.Status, text)
	}
	return text, err
}

type object = map[string]any

func jsonOf(v any) string {
	if v == nil {
		return ""
	}
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // the simulator's own values can be encoded
	}
	return string(text)
}

// timeFlag writes a time for --from and --to.
func timeFlag(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
