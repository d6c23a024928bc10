package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// HeaderLevel is the header in which a node announces the level of its admin API. Release 0.N has the level N.
const HeaderLevel = "x-gemello-api-level"

// oldestLevel is that of the last release, so that a command works while a cluster rolls from that release.
const oldestLevel = 7

// versionPath tells 0.7 from the releases before it, none of which announces a level. Since 0.7 the path
// exists, but not for GET. A node says so before it checks any right, so the answer is the same for all roles.
// When oldestLevel rises, a response without a level is enough to refuse a node.
const versionPath = "/problems/version/dismissal"

// ErrTooOld means that a node would ignore parts of a request, such as dryRun.
var ErrTooOld = errors.New("the node runs a release before 0.7")

// doChecked is do for a client that does not know the node's version yet.
//
// A request that changes something waits for the check. Any other request goes first, because its response
// usually announces the level, and then saves the check its round trip.
func (c *Client) doChecked(req *http.Request) (*http.Response, error) {
	isDryRun := req.URL.Query().Has("dryRun") // a node that is too old would make the change
	onlyReads := req.Method == http.MethodGet || (c.opts.ReadOnly && !isDryRun)
	if !onlyReads {
		if err := c.askVersion(req.Context()); err != nil {
			return nil, err
		}
		return c.do(req)
	}

	resp, err := c.do(req)
	if err != nil {
		return nil, err
	}

	switch level := resp.Header.Get(HeaderLevel); {
	case level != "":
		err = c.checkLevel(level)
	case resp.StatusCode == http.StatusUnauthorized: // the node would refuse a second request too
	default:
		err = c.askVersion(req.Context())
	}
	if err != nil {
		resp.Body.Close()
		return nil, err
	}
	return resp, nil
}

// askVersion returns an error if the node is too old, or does not answer.
func (c *Client) askVersion(ctx context.Context) error {
	req, err := c.newRequest(ctx, http.MethodGet, versionPath, nil, nil, nil)
	if err != nil {
		return err
	}
	resp, err := c.do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	answer := c.refusal(resp)
	isFromNode := !strings.HasPrefix(answer.Code, "HTTP ")
	switch level := resp.Header.Get(HeaderLevel); {
	case level != "":
		return c.checkLevel(level)
	case resp.StatusCode == http.StatusMethodNotAllowed:
		c.accepted.Store(true)
		return nil
	case resp.StatusCode == http.StatusNotFound && isFromNode:
		return c.tooOld()
	case resp.StatusCode < http.StatusMultipleChoices:
		return fmt.Errorf("%s does not answer like a gemello node; check that it is the admin listener of a node", c.URL())
	}
	return answer
}

// checkLevel judges the level that a node has announced.
func (c *Client) checkLevel(announced string) error {
	if level, err := strconv.Atoi(announced); err != nil || level < oldestLevel {
		return c.tooOld()
	}
	c.accepted.Store(true)
	return nil
}

func (c *Client) tooOld() error {
	return fmt.Errorf("this command cannot use %s, because %w; upgrade the node, or run the gemello command of the node's release", c.URL(), ErrTooOld)
}
