package pipelinecmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
)

// readStateFile reads all keys of a file before any key is sent, so that a damaged file changes nothing.
func readStateFile(a *cli.App, name string) (keys []pipelineapi.ActorKey, err error) {
	in := a.Stdin
	if name == "-" {
		name = cli.StdinName
	} else {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	text, err := textfile.NewReader(in)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	decoder := json.NewDecoder(text)
	decoder.DisallowUnknownFields()
	entries := map[string]int{} // by actor and key
	for {
		var k pipelineapi.ActorKey
		err := decoder.Decode(&k)
		if errors.Is(err, io.EOF) {
			return keys, nil
		}
		var mismatch *json.UnmarshalTypeError
		if errors.As(err, &mismatch) && mismatch.Field == "" {
			err = fmt.Errorf("it is a JSON %s instead of an object", mismatch.Value)
		}
		if err == nil && (k.Key == nil || !bytes.HasPrefix(k.State, []byte("{"))) {
			err = errors.New("it needs a key, and an object as its state")
		}
		if err != nil {
			return nil, fmt.Errorf(`cannot read entry %d of %s: %w; write each line like {"key": "press-1", "state": {"hours": 12000}}`, len(keys)+1, name, err)
		}
		keys = append(keys, k)
		id := fmt.Sprintf("%s %s %v", k.Actor, k.Key, k.Datetimes)
		if first, ok := entries[id]; ok {
			return nil, fmt.Errorf("entries %d and %d of %s have the same key; remove one of them", first, len(keys), name)
		}
		entries[id] = len(keys)
	}
}

func setActorState(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, name string, q url.Values, keys []pipelineapi.ActorKey) error {
	path, former := pipelinePath(name)+"/state", ""
	several := slices.ContainsFunc(keys, func(k pipelineapi.ActorKey) bool { return k.Actor != keys[0].Actor })
	if several && q.Has("actor") {
		return config.Usagef("the file has the keys of several actors, so --actor would mix them; leave out --actor, or split the file")
	}
	if len(keys) > 0 && keys[0].Actor != "" && !several && !q.Has("actor") {
		err := c.Call(ctx, http.MethodGet, path, url.Values{"actor": {keys[0].Actor}, "limit": {"1"}}, nil, nil, &pipelineapi.ActorPage{})
		if client.StatusOf(err) == http.StatusBadRequest { // the actor was renamed
			former = keys[0].Actor
			for i := range keys {
				keys[i].Actor = ""
			}
		}
	}
	for loaded := 0; loaded < len(keys); {
		body, n, err := stateBatch(keys[loaded:])
		if err != nil {
			return err
		}
		response, err := c.Request(ctx, http.MethodPatch, path, q, nil, body)
		if err != nil && (loaded > 0 || client.StatusOf(err) >= http.StatusInternalServerError) {
			return fmt.Errorf("only the first %d of %d keys are certain to be loaded; run the command again: %w", loaded, len(keys), err)
		}
		if err != nil {
			return err
		}
		response.Body.Close()
		loaded += n
	}
	if former != "" {
		fmt.Fprintf(f.App.Stderr, "%s: there is no actor %s, so the pipeline's only actor has received its keys\n", name, printable.Text(former))
	}
	if f.JSON {
		return f.PrintJSON(pipelineapi.ActorsLoaded{Loaded: len(keys)})
	}
	_, err := fmt.Fprintf(f.App.Stdout, "loaded %s into %s\n", keysText(len(keys)), name)
	return err
}

// stateBatch returns the body of a request with the first keys, and their number.
func stateBatch(keys []pipelineapi.ActorKey) (body []byte, n int, err error) {
	b := bytes.NewBufferString(`{"keys":[`)
	encoder := plainjson.NewEncoder(b)
	for ; n < min(len(keys), pipelineapi.MaxSetActorKeys) && b.Len() < pipelineapi.MaxSetActorBytes/2 && err == nil; n++ {
		if n > 0 {
			b.WriteByte(',')
		}
		err = encoder.Encode(&keys[n])
	}
	return append(b.Bytes(), "]}"...), n, err
}
