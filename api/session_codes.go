package api

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

const (
	// codeFor is how long the link to the console is good.
	codeFor = 10 * time.Minute
	// maxCodes bounds how many codes are remembered, used and old ones included.
	maxCodes = 256
	// secretBytes are too many to guess.
	secretBytes = 16
)

// newSecret makes a text of letters and digits: terminals and mail programs take a link
// apart at other characters.
func (s *Admin) newSecret() (string, error) {
	var b [secretBytes]byte
	if _, err := io.ReadFull(s.Random, b[:]); err != nil {
		return "", fmt.Errorf("cannot generate a random secret: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}

// digest stands for a secret. It is of one length, which a comparison in constant time needs.
type digest [sha256.Size]byte

func digestOf(secret string) digest { return sha256.Sum256([]byte(secret)) }

// equals returns 1 or 0 in constant time.
func (d *digest) equals(o *digest) int { return subtle.ConstantTimeCompare(d[:], o[:]) }

// signInCodes are the secrets in the links to the console. Each is good once, for codeFor.
// One that is no longer good is kept until maxCodes newer ones were made, so that whoever
// opens an old link learns what is wrong with it.
//
// Moments are what has elapsed by the monotonic clock: a wall clock that is set neither
// ends a code nor brings one back.
type signInCodes struct {
	mu  sync.Mutex
	all []signInCode // oldest first
}

type signInCode struct {
	code  digest
	until time.Duration
	used  bool
}

// codeState is what a code is found to be.
type codeState int

const (
	codeGood codeState = iota
	codeUsed
	codeOld
	codeUnknown
)

func (s *signInCodes) add(code string, at time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.all) == maxCodes {
		s.all = slices.Delete(s.all, 0, 1)
	}
	s.all = append(s.all, signInCode{code: digestOf(code), until: at + codeFor})
}

// redeem looks a code up. One that is good is used from then on.
func (s *signInCodes) redeem(code string, at time.Duration) codeState {
	got := digestOf(code)
	s.mu.Lock()
	defer s.mu.Unlock()
	found := -1
	for i := range s.all {
		found = subtle.ConstantTimeSelect(s.all[i].code.equals(&got), i, found)
	}
	switch {
	case found < 0:
		return codeUnknown
	case s.all[found].used:
		return codeUsed
	case at >= s.all[found].until:
		return codeOld
	}
	s.all[found].used = true
	return codeGood
}
