package signin

import "testing"

func FuzzParseToken(f *testing.F) {
	f.Add([]byte(`{"access_token":"a","expires_in":3600}`))
	f.Add([]byte(`{"access_token":"a","expires_in":"1e400"}`))
	f.Add([]byte(`{"error":"invalid_client"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		token, life, err := parseToken(body)
		if (err == nil) != (token != "") || life < 0 || life > 24*60*60*1e9 {
			t.Errorf("token %q for %v, %v", token, life, err)
		}
	})
}

func FuzzParseCredentials(f *testing.F) {
	f.Add("[default]\naws_access_key_id = a\naws_secret_access_key = b\n")
	f.Add("[]\n=\n")
	f.Fuzz(func(t *testing.T, text string) {
		key, err := parseCredentials(text)
		if (err == nil) != (key.AccessKey != "" && key.SecretKey != "") {
			t.Errorf("%q: id %q, %v", text, key.AccessKey, err)
		}
	})
}
