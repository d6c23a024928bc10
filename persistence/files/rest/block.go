package rest

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/gemello/gemello/persistence/files/store"
)

func (x *exchange) putBlock() error {
	part, _, err := x.receive(false)
	if err != nil {
		return err
	}
	return x.storeBlock(part)
}

// storeBlock makes a part an uncommitted block, or discards the part, and answers the request.
func (x *exchange) storeBlock(part *store.Part) error {
	defer part.Discard()
	if _, err := x.checkBound(); err != nil { // see checkReplace
		return err
	}
	// An uncommitted block does not change the blob, so this check need not be atomic with the write.
	l, err := x.store.Lease(x.r.Context(), x.ref)
	if err != nil {
		return err
	}
	if err := x.checkLeaseWrite(l); err != nil {
		return err
	}
	if err := x.store.PutBlock(x.r.Context(), x.ref, blockID(x.r.URL.Query().Get("blockid")), part); err != nil {
		return err
	}
	x.w.Header().Set("x-ms-request-server-encrypted", "false")
	x.answer(http.StatusCreated)
	return nil
}

// blockID gives back plus signs that were not escaped in the query.
func blockID(s string) string { return strings.ReplaceAll(s, " ", "+") }

// putBlockList makes a blob of blocks.
func (x *exchange) putBlockList() error {
	n, err := x.length()
	if err != nil {
		return err
	}
	if n > maxBlockList {
		return &failure{413, "RequestBodyTooLarge", "a block list must not exceed 8 MiB"}
	}
	p := store.Properties{}
	if p.Headers, err = x.headers(false); err != nil {
		return err
	}
	if p.Metadata, err = x.metadata(); err != nil {
		return err
	}
	body := newChecksums(clientBody{x.r.Body}, x.r.Header, bodySums, false)
	list, err := readBlockList(io.LimitReader(body, n))
	if err != nil {
		return err
	}
	if err := body.check(x.w.Header()); err != nil {
		return err
	}
	if p, err = x.store.Commit(x.r.Context(), x.ref, list, p, x.checkReplace); err != nil {
		return err
	}
	x.created(&p)
	return nil
}

type xmlBlock struct {
	Name string
	Size int64
}

// getBlockList says what is there, so that a device that was cut off sends only the rest.
func (x *exchange) getBlockList() error {
	p, committed, waiting, err := x.store.Blocks(x.r.Context(), x.ref)
	if err != nil {
		return err
	}
	if err := x.checkLeaseRead(cmp.Or(p, &store.Properties{}).Lease); err != nil {
		return err
	}
	if p != nil {
		x.tag(p)
		x.w.Header().Set("x-ms-blob-content-length", fmt.Sprint(p.Size))
	}
	convert := func(blocks []store.Block) *[]xmlBlock {
		list := make([]xmlBlock, 0, len(blocks))
		for _, b := range blocks {
			list = append(list, xmlBlock{b.ID, b.Size})
		}
		return &list
	}
	var answer struct {
		XMLName     xml.Name                     `xml:"BlockList"`
		Committed   *struct{ Block *[]xmlBlock } `xml:"CommittedBlocks"`
		Uncommitted *struct{ Block *[]xmlBlock } `xml:"UncommittedBlocks"`
	}
	which := strings.ToLower(x.r.URL.Query().Get("blocklisttype"))
	if which != "uncommitted" {
		answer.Committed = &struct{ Block *[]xmlBlock }{convert(committed)}
	}
	if which == "uncommitted" || which == "all" {
		answer.Uncommitted = &struct{ Block *[]xmlBlock }{convert(waiting)}
	}
	body, err := xml.Marshal(answer)
	if err != nil {
		return err
	}
	x.xml(http.StatusOK, body)
	return nil
}
