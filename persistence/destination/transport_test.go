package destination

import "testing"

func TestMetadataAddressesAreRefused(t *testing.T) {
	for address, allowed := range map[string]bool{
		"169.254.169.254:80": false, "[::ffff:169.254.169.254]:80": false, "[fd00:ec2::254]:80": false, "10.0.0.1:9000": true, "127.0.0.1:9000": true,
	} {
		if err := checkAddress(address); (err == nil) != allowed { // this only looks at the text
			t.Errorf("%s: %v", address, err)
		}
	}
}
