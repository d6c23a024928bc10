package wire

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"
)

type sample struct {
	Text  string
	Bytes []byte
	At    time.Time
	Far   time.Duration
	List  []sample
	Err   *Error
}

var errSample, errOther = errors.New("sample"), errors.New("other")

func newCodec(t testing.TB) *Codec {
	t.Helper()
	c, err := New(map[string]error{"test.sample": errSample, "test.other": errOther}, Of[*sample]("test.sample"), Of[int64]("test.int"))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAMessageComesOutAsItWasSent(t *testing.T) {
	c := newCodec(t)
	want := &sample{
		Text: "ü", Bytes: []byte{0, 255}, At: time.Date(2026, 3, 4, 5, 6, 7, 8, time.UTC), Far: time.Hour,
		List: []sample{{Text: "not UTF-8: \x80\x01"}}, Err: c.Pack(fmt.Errorf("it failed: %w", errSample)),
	}
	got, err := c.Copy(want)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v, want %+v", got, err, want)
	}
	if n, err := c.Copy(int64(-7)); err != nil || n != int64(-7) {
		t.Errorf("%v, %v", n, err)
	}
	b, err := c.EncodeValue([]string{"a"})
	var list []string
	if err == nil {
		err = c.DecodeValue(b, &list)
	}
	if err != nil || len(list) != 1 || list[0] != "a" {
		t.Errorf("%v, %v", list, err)
	}
	if err := c.DecodeValue(b, new(int)); !errors.Is(err, ErrFormat) {
		t.Errorf("a list came out as a number: %v", err)
	}
	e := c.Unpack(want.Err)
	if !errors.Is(e, errSample) || errors.Is(e, errOther) || e.Error() != "it failed: sample" {
		t.Errorf("the error came out as %v", e)
	}
	if err := c.Unpack(c.Pack(nil)); err != nil {
		t.Errorf("no error came out as %v", err)
	}
}

func TestWhatIsNoMessageIsRefused(t *testing.T) {
	c := newCodec(t)
	if _, err := New(nil, Of[int]("a"), Of[string]("a")); err == nil {
		t.Error("two types have one name")
	}
	if _, err := c.Encode(struct{}{}); err == nil {
		t.Error("a type without a name was encoded")
	}
	good, err := c.Encode(&sample{Text: "x"})
	if err != nil {
		t.Fatal(err)
	}
	for name, b := range map[string][]byte{
		"nothing": nil, "another format": append([]byte{9}, good[1:]...), "an unknown name": {format, 1, 'x', 0xa0},
		"a name that ends early": good[:4], "half of it": good[:len(good)-1], "something behind": append(good[:len(good):len(good)], 0),
	} {
		if _, err := c.Decode(b); !errors.Is(err, ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	c := newCodec(f)
	good, err := c.Encode(&sample{Text: "x", List: []sample{{}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := c.Decode(b)
		if err != nil {
			return
		}
		if _, err := c.Encode(m); err != nil {
			t.Errorf("%x can't be sent again: %v", b, err)
		}
	})
}
