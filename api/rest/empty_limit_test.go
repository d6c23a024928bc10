package rest

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestALimitMayBeAbsentButNotEmpty(t *testing.T) {
	type rule struct {
		Devices string `json:"devices" limit:"nonempty"`
	}
	for body, want := range map[string]error{
		`{}`:                          nil,
		`{"devices":"a","rule":null}`: nil,
		`{"devices":null}`:            device.ErrArgument,
		`{"Devices":" "}`:             device.ErrArgument,
		`{"rule":{"devices":""}}`:     device.ErrArgument,
	} {
		var in struct {
			rule
			Nested rule `json:"rule"`
		}
		if err := DecodeJSON([]byte(body), &in); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", body, err, want)
		}
	}
}
