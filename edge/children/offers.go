package children

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/device/campaign"
)

// redirectOffer makes the URL of an update offer begin with base, because a child may be unable to
// reach or to trust the hub. The keys lead from the JSON document to the desired properties. All other
// bytes stay as they are, and so does a URL that no campaign has written.
func redirectOffer(document []byte, base string, keys ...string) []byte {
	if base == "" || !bytes.Contains(document, []byte(campaign.PathPrefix)) {
		return document
	}
	offer := member(document, append(keys, campaign.Property)...)
	quoted := member(offer, "url")
	var url string
	if json.Unmarshal(quoted, &url) != nil {
		return document
	}
	_, rest, found := strings.Cut(url, campaign.PathPrefix)
	if !found {
		return document
	}
	local, _ := json.Marshal(base + campaign.PathPrefix + rest) // a string always encodes
	return bytes.Replace(document, offer, bytes.Replace(offer, quoted, local, 1), 1)
}

// member returns the JSON value to which the keys lead, or nil.
func member(value []byte, keys ...string) []byte {
	for _, key := range keys {
		var members map[string]json.RawMessage
		if json.Unmarshal(value, &members) != nil {
			return nil
		}
		value = members[key]
	}
	return value
}
