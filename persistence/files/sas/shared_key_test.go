package sas

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestRequestsAreSignedAsAWhole(t *testing.T) {
	k := testKey(t)
	request := func() *http.Request {
		r := httptest.NewRequest("PUT", "/uploads/a%2Fb%20c?comp=block&blockid=AA%3D%3D", strings.NewReader("body"))
		r.Header.Set("Content-Type", "text/plain")
		r.Header.Set("x-ms-meta-b", " two ")
		r.Header.Set("x-ms-meta-a_1", "one")
		k.Sign(r, now)
		return r
	}
	if err := k.VerifyRequest(request(), now); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*http.Request){
		"method":    func(r *http.Request) { r.Method = "DELETE" },
		"path":      func(r *http.Request) { r.RequestURI = strings.Replace(r.RequestURI, "uploads", "other", 1) },
		"parameter": func(r *http.Request) { r.URL.RawQuery += "&x=1" },
		"header":    func(r *http.Request) { r.Header.Set("x-ms-meta-b", "three") },
		"length":    func(r *http.Request) { r.ContentLength++ },
		"account":   func(r *http.Request) { r.Header.Set("Authorization", "SharedKey other:AAAA") },
		"date":      func(r *http.Request) { r.Header.Set("x-ms-date", "today") },
	} {
		r := request()
		change(r)
		if err := k.VerifyRequest(r, now); !errors.Is(err, ErrRefused) {
			t.Errorf("changed %s: %v", name, err)
		}
	}
	if err := k.VerifyRequest(request(), now.Add(time.Hour)); !errors.Is(err, ErrRefused) {
		t.Errorf("an hour later: %v", err)
	}
}

func TestHeadersMaySortAsPeopleDo(t *testing.T) {
	// As Azure's SDKs for Node and Python sort them.
	names := []string{"x-ms-meta-a_b", "x-ms-meta-a1", "x-ms-meta-ab", "x-ms-meta-a-c"}
	for i := range names[1:] {
		if compareNames(names[i], names[i+1]) >= 0 {
			t.Errorf("%s comes after %s", names[i], names[i+1])
		}
	}
}
