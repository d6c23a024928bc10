// Package config parses and validates the configuration of a node.
//
// Main types and concepts:
//
//   - A key is a leaf field of [Config], such as log.listen. The same name is used in the
//     configuration file, as a flag and, in upper case, as an environment variable.
//   - The origin of a value is the place where the value was set. Every error starts with the
//     origin.
//   - An [Error] describes an invalid key: its value, the allowed values and the fix. Like the
//     errors from [Usagef], it is treated as a usage error.
//
// The package never opens a port or changes a file.
package config
