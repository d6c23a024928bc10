package passhash

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/crypto/argon2"
)

// New hashes have the parameters that OWASP recommends for Argon2id with little memory.
const (
	newMemory = 19 << 10 // KiB
	newPasses = 2
	saltBytes = 16
	keyBytes  = 32
)

// These limits keep one check of an imported hash within about a second, and within a small node's memory.
const (
	maxMemory     = 64 << 10 // KiB
	maxPasses     = 16
	maxLanes      = 16
	maxIterations = 1_000_000
	minKeyBytes   = 16
	maxText       = 512 // bytes, which also limits the salt
)

var errDamaged = errors.New("the hash is damaged; set the password again with mosquitto_passwd")

// Hash verifies one password.
type Hash struct {
	derive func(password string, salt []byte, size int) []byte
	salt   []byte
	key    []byte
}

// New returns the text of a password's hash, in the PHC string format. It takes some 30 ms and 19 MiB.
func New(password string) string {
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	key := argon2.IDKey([]byte(password), salt, newPasses, newMemory, 1, keyBytes)

	encode := base64.RawStdEncoding.EncodeToString
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=1$%s$%s", argon2.Version, newMemory, newPasses, encode(salt), encode(key))
}

// Parse reads a hash in one of these forms. The error does not repeat the text.
//
//	$6$SALT$KEY                                       Mosquitto 1
//	$7$ITERATIONS$SALT$KEY                            Mosquitto 2
//	$argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$KEY    Mosquitto 2.1, and [New]
func Parse(text string) (h Hash, err error) {
	rest, isHash := strings.CutPrefix(text, "$")
	parts := strings.Split(rest, "$")
	if !isHash || len(parts) < 3 {
		return h, errors.New("the password is not hashed, or its hash is cut off; to hash the plain passwords of a file, run mosquitto_passwd -U on a copy")
	}

	kind, parameters := parts[0], parts[1:len(parts)-2]
	switch {
	case kind == "6" && len(parameters) == 0:
		h.derive = saltedSHA512
	case kind == "7" && len(parameters) == 1:
		h.derive, err = pbkdf2With(parameters[0])
	case kind == "argon2id" && len(parameters) == 2:
		h.derive, err = argon2With(parameters[0], parameters[1])
	default:
		err = errors.New("the hash is none of Mosquitto's kinds $6$, $7$ and $argon2id$; set the password again with mosquitto_passwd")
	}
	if err != nil {
		return Hash{}, err
	}

	h.salt, h.key = decode(parts[len(parts)-2]), decode(parts[len(parts)-1])
	fits := len(h.key) == sha512.Size
	if kind == "argon2id" {
		fits = len(h.key) >= minKeyBytes && len(h.key) <= 2*sha512.Size
	}
	if len(h.salt) == 0 || !fits || len(text) > maxText {
		return Hash{}, errDamaged
	}
	return h, nil
}

// Matches reports whether the hash was made from password. As in Mosquitto, an empty password never matches.
func (h Hash) Matches(password string) bool {
	return password != "" && subtle.ConstantTimeCompare(h.derive(password, h.salt, len(h.key)), h.key) == 1
}

// decode reads base64 with or without padding, and returns nil for other text.
func decode(text string) []byte {
	b, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return nil
	}
	return b
}

func saltedSHA512(password string, salt []byte, _ int) []byte {
	sum := sha512.Sum512(append([]byte(password), salt...))
	return sum[:]
}

func pbkdf2With(iterations string) (func(string, []byte, int) []byte, error) {
	n, err := strconv.Atoi(iterations)
	switch {
	case err != nil || n < 1:
		return nil, errDamaged
	case n > maxIterations:
		return nil, fmt.Errorf("the hash has %d iterations, but at most %d are allowed; set the password again with fewer", n, maxIterations)
	}

	return func(password string, salt []byte, size int) []byte {
		key, _ := pbkdf2.Key(sha512.New, password, salt, n, size) // no key matches no hash
		return key
	}, nil
}

func argon2With(version, costs string) (func(string, []byte, int) []byte, error) {
	var memory, passes uint32
	var lanes uint8
	_, err := fmt.Sscanf(costs+"\n", "m=%d,t=%d,p=%d\n", &memory, &passes, &lanes)
	isValid := err == nil && version == "v=19"
	hasCosts := memory > 0 && passes > 0 && lanes > 0

	switch {
	case !isValid || !hasCosts:
		return nil, errDamaged
	case memory > maxMemory || passes > maxPasses || lanes > maxLanes:
		return nil, fmt.Errorf("the hash needs more than %d MiB, %d passes or %d lanes; set the password again with Mosquitto's defaults", maxMemory>>10, maxPasses, maxLanes)
	}

	return func(password string, salt []byte, size int) []byte {
		return argon2.IDKey([]byte(password), salt, passes, memory, lanes, uint32(size))
	}, nil
}
