package credential

import (
	"errors"
	"testing"
)

func TestOnlyAProvenReplacementGivesSubstitutes(t *testing.T) {
	former, present := sealer(t, 1), sealer(t, 2)
	sealed := append([]byte{sealFormat}, make([]byte, 40)...) // under a key with the ID 0
	if _, err := present.OpenKey(sealed, "devices/d", Primary); !errors.Is(err, ErrOtherHubKey) {
		t.Errorf("without a proof: %v", err)
	}

	proof, err := present.ProveReplacement()
	if err != nil {
		t.Fatal(err)
	}
	if former.NoteReplacement(proof) == nil || former.HasReplacedKey() {
		t.Error("the former key accepts the proof")
	}
	if err := present.NoteReplacement(proof); err != nil {
		t.Fatal(err)
	}

	// Devices store a substitute, so it must never change.
	const want = "0yztDvtxohiv3ZwVmnKM6ksjiAna3TZQ2CJ9H8dwTmM="
	if key, err := present.OpenKey(sealed, "devices/d", Primary); err != nil || key.Reveal() != want {
		t.Errorf("the substitute is %s: %v", key.Reveal(), err)
	}
	if key, _ := present.OpenKey(sealed, "devices/e", Primary); key.Reveal() == want {
		t.Error("a copied value gives the same key")
	}
	if _, err := present.Open(sealed, "sinks/s"); !errors.Is(err, ErrLostHubKey) {
		t.Errorf("another secret: %v", err)
	}
}
