package webhook

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks/definition"
)

func TestPostsHaveTheirHeadersAndContentType(t *testing.T) {
	posts := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posts <- fmt.Sprintf("%s|%s|%s", r.Header.Get("Title"), r.Header.Get("Content-Type"), body)
		http.Error(w, "unknown key "+r.Header.Get("X-Gotify-Key"), http.StatusUnauthorized)
	}))
	defer server.Close()
	for _, c := range []struct{ headers, template, want string }{
		{"title: Köln: hot", `[alarm] {{id}} is at {{t}} °C{{gone}}`, `Köln: hot|text/plain; charset=utf-8|[alarm] a"&b is at 9 °C`},
		{"", `{"message":"{{id}}"}`, `|application/json; charset=utf-8|{"message":"a\"&b"}`},
		{"", `{{id}}`, `|application/json; charset=utf-8|"a\"&b"`},
		{"Content-Type: text/plain", `{{id}}`, `|text/plain|a"&b`},
		{"Content-Type: application/x-www-form-urlencoded", `m={{id}}`, `|application/x-www-form-urlencoded|m=a%22%26b`},
		{"Content-Type: text/xml", `<m>{{id}}</m>`, `|text/xml|<m>a&#34;&amp;b</m>`},
	} {
		s := newSink(t, definition.Sink{Webhook: server.URL, Headers: "X-Gotify-Key: hush-hush\r\n\n" + c.headers, Template: c.template}, SinkOptions{Private: true})
		if err := s.post(t.Context(), testAlert(`{"id":"a\"&b","t":9}`)); err == nil || !strings.Contains(err.Error(), "unknown key ***") {
			t.Fatalf("%s: %v", c.template, err)
		}
		if got := <-posts; got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func FuzzHeadersAreSingleLines(f *testing.F) {
	f.Add("A: b\r\n\nc-d:e: f")
	f.Add("A: b\rHost: c")
	f.Fuzz(func(t *testing.T, text string) {
		header, _ := parseHeaders(text)
		for name, values := range header {
			if strings.EqualFold(name, "host") || strings.ContainsAny(name+strings.Join(values, ""), "\r\n\x00") {
				t.Errorf("accepted %q: %q", name, values)
			}
		}
	})
}
