package rest

import (
	"strings"
	"testing"
)

func TestARangeComesWithTheChecksumThatWasRequested(t *testing.T) {
	d := newSharedDir(t)
	const wantMD5, wantCRC = "x-ms-range-get-content-md5: true", "x-ms-range-get-content-crc64: true"
	d.ok(201, "PUT", "/uploads/a", "0123456789"+strings.Repeat("x", maxSummedRange), block)
	a := d.ok(206, "GET", "/uploads/a", "", "x-ms-range: bytes=2-4", wantMD5)
	d.has(a, "Content-MD5: "+md5Of("234"))
	d.contains(a, "234")
	// This is the check value of CRC-64/NVME.
	d.has(d.ok(206, "GET", "/uploads/a", "", "x-ms-range: bytes=1-9", wantCRC), "x-ms-content-crc64: iJh5CoYUi64=")
	d.want(d.call("GET", "/uploads/a", "", "x-ms-range: bytes=0-", wantMD5), 400, "OutOfRangeInput")
	d.want(d.call("GET", "/uploads/a", "", wantMD5), 400, "MissingRequiredHeader")
	d.want(d.call("GET", "/uploads/a", "", "x-ms-range: bytes=2-4", wantMD5, wantCRC), 400, "InvalidHeaderValue")
}

func TestAListingStartsFromAName(t *testing.T) {
	d := newSharedDir(t)
	for _, name := range []string{"a/1", "b/1", "b/2", "c"} {
		d.ok(201, "PUT", "/uploads/"+name, "", block)
	}
	a := d.ok(200, "GET", "/uploads?restype=container&comp=list&startFrom=b/2", "")
	if d.contains(a, "<Blobs><Blob><Name>b/2</Name>"); strings.Count(a.body, "<Blob>") != 2 {
		t.Errorf("the listing is %s", a.body)
	}
}
