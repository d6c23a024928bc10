package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

// SecretUsage ends the help of a flag that takes a secret.
const SecretUsage = "; use @FILE, or - for standard input, to keep the secret out of the process list"

// SecretFlags are the flags of a command that take secrets: as text, which every
// user of the machine can read while the command runs, or better as the name of a
// file or from standard input.
type SecretFlags struct {
	Command string
	app     *App
	flags   []secretFlag
}

type secretFlag struct {
	name  string
	value *string
}

func (a *App) SecretFlags(command string) *SecretFlags {
	return &SecretFlags{Command: command, app: a}
}

func (s *SecretFlags) Add(fs *pflag.FlagSet, value *string, name, usage string) {
	fs.StringVar(value, name, "", usage+SecretUsage)
	s.flags = append(s.flags, secretFlag{name, value})
}

// Read puts what files and standard input hold in place of their names. No error
// repeats a value.
func (s *SecretFlags) Read() error {
	var from string // the flag that standard input was read for
	for _, f := range s.flags {
		if ReadsInput(*f.value) {
			if from != "" {
				return config.Usagef("%s: --%s cannot read standard input, because --%s already does; pass one of them as @FILE", s.Command, f.name, from)
			}
			from = f.name
		}
		text, err := s.app.ReadSecret(*f.value)
		if err != nil {
			return config.Usagef("%s: --%s: %v", s.Command, f.name, err)
		}
		*f.value = text
	}
	return nil
}

// ReadsInput reports whether a value stands for standard input.
func ReadsInput(value string) bool { return value == "-" || value == "@-" }

// ReadSecret returns the secret in @FILE or, for -, in standard input. Any other value is the secret.
func (a *App) ReadSecret(value string) (string, error) {
	file, isFile := strings.CutPrefix(value, "@")
	if !isFile && value != "-" {
		return value, nil
	}
	_, b, err := a.ReadText(file, nil)
	if err != nil {
		return "", fmt.Errorf("cannot read the secret: %w", textfile.Hidden(err))
	}
	text := strings.TrimSpace(string(b))
	if text == "" {
		return "", errors.New("the file or input that should contain the secret is empty")
	}
	return text, nil
}
