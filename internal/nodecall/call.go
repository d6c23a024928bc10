package nodecall

import (
	"context"
	"encoding/json"

	"github.com/gemello/gemello/internal/plainjson"
)

// Call is a kind of request of the type Q, with an answer of the type A.
//
// Go compiles the methods for each pair of types, so they leave the work to plain functions.
type Call[Q, A any] struct {
	// Prefix is how the JSON of every request begins, such as `{"sinks":`.
	Prefix string
	// Plain writes <, > and & without escapes. A node reads both forms.
	Plain bool
}

// Peers reaches all other nodes of a cluster.
type Peers interface {
	// CollectReports passes a request to the [Router] of every other node. It returns their answers, and
	// the sorted names of the nodes that sent none.
	CollectReports(ctx context.Context, request []byte) (answers [][]byte, silent []string)
}

// Target passes a request to the [Router] of one node, and returns the answer.
type Target func(ctx context.Context, request []byte) ([]byte, error)

// Ask sends a request to one node, and returns the answer.
func (c Call[Q, A]) Ask(ctx context.Context, node Target, request Q) (answer A, err error) {
	err = ask(ctx, node, c.Plain, request, &answer)
	return answer, err
}

// AskAll sends a request to all other nodes, of which there are none if peers is nil. It returns their
// answers, and the names of the nodes that sent none. If an answer cannot be decoded, AskAll returns an
// error together with the other answers.
func (c Call[Q, A]) AskAll(ctx context.Context, peers Peers, request Q) (answers []A, silent []string, err error) {
	bodies, silent, err := collect(ctx, peers, c.Plain, request)

	for _, body := range bodies {
		var answer A
		if failure := json.Unmarshal(body, &answer); failure == nil {
			answers = append(answers, answer)
		} else if err == nil {
			err = failure
		}
	}
	return answers, silent, err
}

// Handle returns the handler that answers the call with a function. If the function returns an error,
// [Call.Ask] fails, and [Call.AskAll] counts the node as silent.
func (c Call[Q, A]) Handle(answer func(Q) (A, error)) Handler {
	return Handler{prefix: c.Prefix, plain: c.Plain, answer: func(body []byte) (any, error) {
		var request Q
		if err := decodeRequest(body, &request); err != nil {
			return nil, err
		}
		return answer(request)
	}}
}

func ask(ctx context.Context, node Target, plain bool, request, answer any) error {
	body, err := encode(request, plain)
	if err != nil {
		return err
	}

	reply, err := node(ctx, body)
	if err != nil {
		return err
	}
	return json.Unmarshal(reply, answer)
}

func collect(ctx context.Context, peers Peers, plain bool, request any) (answers [][]byte, silent []string, err error) {
	if peers == nil {
		return nil, nil, nil
	}

	body, err := encode(request, plain)
	if err != nil {
		return nil, nil, err
	}

	answers, silent = peers.CollectReports(ctx, body)
	return answers, silent, nil
}

func encode(value any, plain bool) ([]byte, error) {
	if plain {
		return plainjson.Marshal(value)
	}
	return json.Marshal(value)
}
