package register

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/url"
)

const maxResponse = 1 << 20

// httpsConnection sends requests on one connection. An http.Client would hide from the caller when
// it dials, and which node it reaches.
type httpsConnection struct {
	nc         *tls.Conn
	in         *bufio.Reader
	url, token string
}

func signInHTTPS(_ context.Context, nc *tls.Conn, resource, token string) (connection, error) {
	host := nc.ConnectionState().ServerName
	if host == "" {
		host = nc.RemoteAddr().String()
	}
	return &httpsConnection{nc: nc, in: bufio.NewReader(nc), url: "https://" + host + "/" + resource, token: token}, nil
}

func (c *httpsConnection) ask(ctx context.Context, operation string, body []byte) (response, error) {
	defer context.AfterFunc(ctx, c.close)()
	method, path := http.MethodPut, "/register"
	if operation != "" {
		method, path, body = http.MethodGet, "/operations/"+url.PathEscape(operation), nil
	}
	req, err := http.NewRequestWithContext(ctx, method, c.url+path+"?api-version="+apiVersion, bytes.NewReader(body))
	if err != nil {
		return response{}, err
	}
	req.Header.Set("Authorization", c.token)
	req.Header.Set("Content-Type", "application/json; charset=utf-8")
	if err := req.Write(c.nc); err != nil {
		return response{}, err
	}
	res, err := http.ReadResponse(c.in, req)
	if err != nil {
		return response{}, err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(res.Body, maxResponse))
	return response{res.StatusCode, seconds(res.Header.Get("Retry-After")), answer}, err
}

func (c *httpsConnection) close() { c.nc.Close() }
