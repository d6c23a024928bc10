package workload

import (
	"encoding/json"
	"fmt"
	"net/http"
)

// These limits ensure that whatever is encrypted also fits into a request to decrypt it.
const maxPlaintext, maxVector = 64 << 10, 1 << 10

// sealContext binds a ciphertext to a module, its generation and an initialization vector. The vector
// is only authenticated and is not the nonce, because modules use one vector for all their data.
func (c caller) sealContext(vector []byte) string {
	return fmt.Sprintf("workload/%s/%s/%x", c.module, c.generation, vector)
}

func (s *Server) encrypt(from caller, body []byte) (int, any) {
	var request struct{ Plaintext, InitializationVector []byte }
	switch err := json.Unmarshal(body, &request); {
	case err != nil || request.Plaintext == nil || request.InitializationVector == nil:
		return failure(http.StatusBadRequest, "the body must be a JSON object with plaintext and initializationVector in base64")
	case len(request.Plaintext) > maxPlaintext || len(request.InitializationVector) > maxVector:
		return failure(http.StatusRequestEntityTooLarge, "plaintext may have at most %d bytes, and initializationVector at most %d", maxPlaintext, maxVector)
	}
	sealed, err := s.o.Sealer.Seal(request.Plaintext, from.sealContext(request.InitializationVector))
	if err != nil {
		return failure(http.StatusInternalServerError, "%v", err)
	}
	return http.StatusOK, map[string][]byte{"ciphertext": sealed}
}

func (s *Server) decrypt(from caller, body []byte) (int, any) {
	var request struct{ Ciphertext, InitializationVector []byte }
	if err := json.Unmarshal(body, &request); err != nil || request.Ciphertext == nil || request.InitializationVector == nil {
		return failure(http.StatusBadRequest, "the body must be a JSON object with ciphertext and initializationVector in base64")
	}
	plain, err := s.o.Sealer.Open(request.Ciphertext, from.sealContext(request.InitializationVector))
	if err != nil {
		return failure(http.StatusBadRequest, "the ciphertext is damaged, or belongs to another gateway, module, generation ID or initializationVector")
	}
	return http.StatusOK, map[string][]byte{"plaintext": append([]byte{}, plain...)} // nil would become null
}
