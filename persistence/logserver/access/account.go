package access

import (
	"encoding/hex"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Account is a user that is created and deleted while the log runs, unlike those in [Users].
// The rights of an account follow from its fields, and [Rules] do not apply to it.
type Account struct {
	Name string
	// Verifiers has the verifier for each mechanism that the account can use.
	Verifiers map[string]Verifier
	// May is Read for an account that only consumes. Write adds producing, creating topics and
	// describing every consumer group. Admin adds deleting and configuring topics, and describing
	// the cluster.
	May Right
	// Reads and Writes limit those rights to some topics. They must not block. Nil means none.
	Reads, Writes func(topic string) bool
	// Creates, if not nil, limits which of the writable topics the account may create.
	Creates func(topic string) bool
}

// Principal returns the identity of a connection that has logged in to the account. The identity
// changes when the account gets a new secret, because every secret has a salt of its own.
func (a *Account) Principal() Principal {
	return Principal{Name: a.Name, Account: "#" + hex.EncodeToString(a.Verifiers[ScramSHA512].Salt)}
}

// OnTopic reports whether the account may perform an operation on a topic.
func (a *Account) OnTopic(op kmsg.ACLOperation, topic string) bool {
	if a.Reads == nil || !a.Reads(topic) || op == kmsg.ACLOperationCreate && a.Creates != nil && !a.Creates(topic) {
		return false
	}
	switch op {
	case kmsg.ACLOperationRead, kmsg.ACLOperationDescribe, kmsg.ACLOperationDescribeConfigs:
		return true
	case kmsg.ACLOperationWrite, kmsg.ACLOperationCreate:
		return a.May >= Write && a.Writes != nil && a.Writes(topic)
	case kmsg.ACLOperationDelete, kmsg.ACLOperationAlter, kmsg.ACLOperationAlterConfigs:
		return a.May >= Admin && a.Writes != nil && a.Writes(topic)
	}
	return false
}

// OnCluster reports whether the account may perform an operation on the cluster. No account may
// create topics or change anything there, because such a right would cover the hub's topics too.
func (a *Account) OnCluster(op kmsg.ACLOperation) bool {
	switch op {
	case kmsg.ACLOperationIdempotentWrite:
		return a.May >= Write
	case kmsg.ACLOperationDescribe, kmsg.ACLOperationDescribeConfigs:
		return a.May >= Admin
	}
	return false
}

// NamedFor reports whether a consumer group or transactional ID is named for a user: it is the
// user's name, or begins with the name and a hyphen, dot or underscore.
func NamedFor(name, user string) bool {
	rest, ok := strings.CutPrefix(name, user)
	return ok && (rest == "" || strings.IndexByte("-._", rest[0]) >= 0)
}
