package signin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl/aws"
)

// accessKey finds the access key for a sign-in to Amazon MSK. Keys of roles change
// every few hours, id and all, which is why there is a file that holds all of one.
func (s SASL) accessKey(context.Context) (aws.Auth, error) {
	if s.CredentialsFile == "" {
		token, err := s.givenToken()
		return aws.Auth{AccessKey: s.User, SecretKey: s.Password, SessionToken: token}, err
	}
	b, err := readSecret(s.CredentialsFile)
	if err != nil {
		return aws.Auth{}, &Error{fmt.Errorf("log.sasl.credentials_file: %w; specify a file that contains an AWS access key", err)}
	}
	key, err := parseCredentials(string(b))
	if err != nil {
		return aws.Auth{}, &Error{fmt.Errorf("log.sasl.credentials_file: %s: %w", s.CredentialsFile, err)}
	}
	return key, nil
}

// parseCredentials reads a credentials file of AWS's tools: sections in brackets, of
// which [default] counts, or the only one.
func parseCredentials(text string) (aws.Auth, error) {
	sections := make(map[string]*aws.Auth)
	var in *aws.Auth
	var last string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		if line[0] == '[' {
			last = strings.TrimSpace(strings.Trim(line, "[]"))
			in = new(aws.Auth)
			sections[last] = in
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		if !ok || in == nil {
			return aws.Auth{}, errors.New("not an AWS credentials file; expected a line [default], followed by aws_access_key_id = … and aws_secret_access_key = …")
		}
		switch value = strings.TrimSpace(value); strings.ToLower(strings.TrimSpace(name)) {
		case "aws_access_key_id":
			in.AccessKey = value
		case "aws_secret_access_key":
			in.SecretKey = value
		case "aws_session_token":
			in.SessionToken = value
		}
	}
	key := sections["default"]
	if key == nil && len(sections) == 1 {
		key = sections[last]
	}
	switch {
	case key == nil:
		return aws.Auth{}, errors.New("the AWS credentials file has no [default] section; rename the section to use to [default]")
	case key.AccessKey == "" || key.SecretKey == "":
		return aws.Auth{}, errors.New("the AWS credentials file has no access key; set aws_access_key_id and aws_secret_access_key")
	}
	return *key, nil
}
