package authority_test

import (
	"crypto/x509/pkix"
	"testing"

	"github.com/gemello/gemello/features/certificates/authority"
)

func TestTheNameOfAnActiveDirectoryCAIsReadable(t *testing.T) {
	dc, cn := []int{0, 9, 2342, 19200300, 100, 1, 25}, []int{2, 5, 4, 3}
	n := pkix.Name{Names: []pkix.AttributeTypeAndValue{{Type: dc, Value: "com"}, {Type: dc, Value: "a,b"}, {Type: cn, Value: "Issuing CA"}}}
	if got := authority.NameText(n); got != `CN=Issuing CA,DC=a\,b,DC=com` {
		t.Errorf("got %s", got)
	}
}
