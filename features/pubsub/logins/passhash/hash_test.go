package passhash

import (
	"strings"
	"testing"
)

// mosquitto_passwd has made the first two hashes. The third is a test vector of Argon2's reference code.
const (
	sha512Hash = "$6$k56DJlVJBF39fobu$TdwYevd4ozsvoVTVqY6371gB/+6CCzn8jn/wN97PryOBnHs0lmYpWuWroBIaOvrmYcHmP8NUfuOklcJy9bkF6A=="
	pbkdf2Hash = "$7$101$HPIJbPZHtMIKdFdo$FP9rg9PJF6qHTU7a+7hkrDyfzrO3GJIEgaxvStCBgyfdsgaIMHeg47ARddDISkn1JeKJwxODlN/MCnZo6B3xuw=="
	argon2Hash = "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4"
)

func TestAHashMatchesOnlyItsPassword(t *testing.T) {
	for text, password := range map[string]string{sha512Hash: "pässword 6", pbkdf2Hash: "pässword 7", argon2Hash: "password", New("new"): "new"} {
		h, err := Parse(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if !h.Matches(password) || h.Matches(password+"x") {
			t.Errorf("%s does not match exactly %q", text, password)
		}
	}
}

func TestNoHashMatchesAnEmptyPassword(t *testing.T) {
	if h, err := Parse(New("")); err != nil || h.Matches("") {
		t.Errorf("the empty password matches, or its hash is refused: %v", err)
	}
}

func TestBadHashesAreRefusedWithoutBeingRepeated(t *testing.T) {
	for text, want := range map[string]string{
		"hunter2":                       "not hashed",
		"$2y$10$hunter2":                "none of Mosquitto's kinds",
		"$6$hunter2$":                   "damaged",
		pbkdf2Hash[:len(pbkdf2Hash)-10]: "damaged",
		strings.Replace(pbkdf2Hash, "$101$", "$0$", 1):                      "damaged",
		strings.Replace(pbkdf2Hash, "$101$", "$99999999$", 1):               "iterations",
		strings.Replace(argon2Hash, "m=256", "m=4000000", 1):                "MiB",
		strings.Replace(argon2Hash, "m=256", "m=0", 1):                      "damaged",
		strings.Replace(argon2Hash, "c29t", strings.Repeat("c29t", 200), 1): "damaged",
		pbkdf2Hash + strings.Repeat("=", 800):                               "damaged",
		strings.Replace(argon2Hash, "p=1", "p=0", 1):                        "damaged",
		strings.Replace(argon2Hash, "p=1", "p=1,x", 1):                      "damaged",
		strings.Replace(argon2Hash, "v=19", "v=16", 1):                      "damaged",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{sha512Hash, pbkdf2Hash, argon2Hash, "$$$"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if h, err := Parse(text); err == nil && h.Matches("no seed has this password") {
			t.Errorf("%q matches another password", text)
		}
	})
}
