package campaign

import "time"

// Image describes a firmware file that the hub stores.
type Image struct {
	Name     string `json:"name"`
	Version  string `json:"version"`
	FileName string `json:"fileName"`
	Size     int64  `json:"size"`
	// SHA256, SHA1 and MD5 are in lowercase hexadecimal.
	SHA256 string `json:"sha256"`
	SHA1   string `json:"sha1"`
	MD5    string `json:"md5"`
	// Signature is the owner's signature of the file. JSON has it in base64.
	Signature []byte `json:"signature,omitempty"`
	// Signer identifies the key that the hub checked the signature with. It is empty if the hub
	// did not check the signature.
	Signer string    `json:"signer,omitempty"`
	Added  time.Time `json:"added"`
}

// String returns NAME:VERSION.
func (i Image) String() string { return i.Name + ":" + i.Version }
