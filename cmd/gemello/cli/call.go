package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
)

// Call describes the only admin call of a command, and what becomes of the response.
//
// The response's type is no type parameter, because each package of commands would compile the functions
// below again for each type.
type Call struct {
	Method, Path string
	Query        url.Values
	Body         any

	// Into points to the variable that receives the response. It is nil if the output needs no response.
	Into any
	// JSON is what --json prints, usually a pointer to that variable or to one of its fields. If JSON is nil,
	// --json prints the response as the node sent it, including members that this release does not know.
	JSON any
	// Subject names the response in the error "cannot decode ..." of [AdminFlags.CallAndPrint], if JSON is
	// nil. The default names the method and the path.
	Subject string
}

// CallAndPrint makes a call, and prints the response as JSON or with show.
func (f *AdminFlags) CallAndPrint(call Call, show func() error) error {
	var raw json.RawMessage
	into, asJSON := call.targets(&raw)

	return f.WithClient(f.Cmd, func(ctx context.Context, c *AdminClient) error {
		if err := c.Call(ctx, call.Method, call.Path, call.Query, nil, call.Body, into); err != nil {
			return err
		}
		if f.JSON {
			return f.printValue(asJSON)
		}

		if err := call.decode(raw); err != nil {
			subject := cmp.Or(call.Subject, "the response to "+call.Method+" "+call.Path)
			return fmt.Errorf("cannot decode %s: %w", subject, err)
		}
		return show()
	})
}

// EditAndPrint is [AdminFlags.CallAndPrint] for a call that changes resources. It prints like
// [AdminFlags.PrintEdit].
func (f *AdminFlags) EditAndPrint(call Call, show func() error) error {
	var raw json.RawMessage
	into, asJSON := call.targets(&raw)

	return f.WithClient(f.Cmd, func(ctx context.Context, c *AdminClient) error {
		effects, err := f.Edit(ctx, c, call.Method, call.Path, call.Query, call.Body, into)
		if err != nil {
			return err
		}

		if !f.DryRun && !f.JSON && call.decode(raw) != nil {
			return fmt.Errorf("cannot decode the response to %s %s", call.Method, call.Path)
		}
		return f.PrintEdit(effects, asJSON, show)
	})
}

// targets returns where the client stores the response, and what --json prints.
func (c *Call) targets(raw *json.RawMessage) (into, asJSON any) {
	if c.JSON == nil {
		return raw, raw
	}
	return c.Into, c.JSON
}

// decode fills Into from a response that the client has stored as raw JSON.
func (c *Call) decode(raw json.RawMessage) error {
	if c.JSON != nil || c.Into == nil {
		return nil
	}
	return json.Unmarshal(raw, c.Into)
}

// printValue prints v as JSON. Raw JSON keeps the node's spelling of each string.
func (f *AdminFlags) printValue(v any) error {
	if raw, ok := v.(*json.RawMessage); ok {
		return f.PrintRaw(*raw)
	}
	return f.PrintJSON(v)
}
