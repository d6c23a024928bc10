// Package kinds says for each kind of resource how a folder's file is read, and which admin call applies it.
package kinds
