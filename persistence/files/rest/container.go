package rest

import (
	"fmt"
	"net/http"

	"github.com/gemello/gemello/persistence/files/store"
)

// containerTag is made of the time: what is in a container does not change its own tag in Azure,
// and nobody has conditions on it here.
func containerTag(c store.Container) string { return fmt.Sprintf(`"0x%X"`, c.Modified.UnixNano()) }

func (x *exchange) tagContainer(c store.Container) {
	x.w.Header()["ETag"] = []string{containerTag(c)}
	x.w.Header().Set("Last-Modified", c.Modified.Format(http.TimeFormat))
}

// describeContainer checks the request's lease ID and sets the headers that describe the container.
func (x *exchange) describeContainer() error {
	c, err := x.store.Container(x.ref.Container)
	if err != nil {
		return err
	}
	l, err := x.store.ContainerLease(c.Name)
	if err != nil {
		return err
	}
	if err := x.checkLeaseRead(l); err != nil {
		return err
	}
	x.tagContainer(c)
	x.describeLease(l)
	x.w.Header().Set("x-ms-has-immutability-policy", "false")
	x.w.Header().Set("x-ms-has-legal-hold", "false")
	return nil
}

func (x *exchange) createContainer() error {
	if x.r.Header.Get("x-ms-blob-public-access") != "" {
		return &failure{409, "PublicAccessNotPermitted", "public access to containers is not supported"}
	}
	if x.ref.Container == x.key.Account {
		return &failure{400, "InvalidResourceName", "a container cannot have the same name as the storage account"}
	}
	if err := x.store.Create(x.ref.Container); err != nil {
		return err
	}
	if err := x.describeContainer(); err != nil {
		return err
	}
	x.answer(http.StatusCreated)
	return nil
}

func (x *exchange) container() error {
	if err := x.describeContainer(); err != nil {
		return err
	}
	x.answer(http.StatusOK)
	return nil
}

func (x *exchange) deleteContainer() error {
	if err := x.store.Remove(x.r.Context(), x.ref.Container, x.checkLeaseWrite); err != nil {
		return err
	}
	x.answer(http.StatusAccepted)
	return nil
}

// containerACL says that there are no stored policies, which storage tools ask.
func (x *exchange) containerACL() error {
	if err := x.describeContainer(); err != nil {
		return err
	}
	x.xml(http.StatusOK, []byte("<SignedIdentifiers></SignedIdentifiers>"))
	return nil
}

// account answers what storage tools ask first: what kind of account this is, or its settings.
func (x *exchange) account() error {
	if x.r.URL.Query().Get("restype") == "account" {
		x.w.Header().Set("x-ms-sku-name", "Standard_LRS")
		x.w.Header().Set("x-ms-account-kind", "StorageV2")
		x.answer(http.StatusOK)
		return nil
	}
	x.xml(http.StatusOK, []byte("<StorageServiceProperties><Cors></Cors></StorageServiceProperties>"))
	return nil
}
