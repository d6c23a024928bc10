package credential

import "errors"

// A hub that was restored without its hub key has a new one. Its log still has values that only the lost key opens, in
// twins, in records that no core has applied yet, and in later backups. No restore could rewrite them all. So the hub
// stores a proof that its key has replaced all others, and a sealer that has seen the proof treats them as lost:
//
//   - The key of a device, a policy or an enrollment has a substitute, which is derived from the new hub key. It is the
//     same on all nodes, and works like any key, so everything that uses or shows keys goes on.
//   - Any other secret fails with [ErrLostHubKey] until its owner sets it again.
//
// Without the proof, a node that was given a wrong key would lock out all devices instead of refusing to start.

// ErrLostHubKey says that the bytes were sealed under a hub key that has been replaced.
var ErrLostHubKey = errors.New("the secret was lost when the hub was restored without its hub key; set it again, or apply what it belongs to again")

const replacementContext = "key-replaced"

// ProveReplacement returns the proof that the sealer's hub key has replaced a lost one.
func (s *Sealer) ProveReplacement() ([]byte, error) { return s.Seal(nil, replacementContext) }

// NoteReplacement makes the sealer treat all other hub keys as lost. It fails unless the proof is of the sealer's key.
func (s *Sealer) NoteReplacement(proof []byte) error {
	if _, err := s.Open(proof, replacementContext); err != nil {
		return err
	}

	s.hasReplacedKey.Store(true)
	return nil
}

// HasReplacedKey reports whether the hub was restored without its former hub key.
func (s *Sealer) HasReplacedKey() bool { return s.hasReplacedKey.Load() }

// substitute returns the key that takes the place of a lost one. The sealed bytes tell it from that of an earlier
// owner with the same name.
func (s *Sealer) substitute(sealed []byte, context string) Key {
	secret := s.DeriveKey("substitute\x00" + context + "\x00" + string(sealed))
	return Key{secret[:]}
}
