package config

import "regexp"

// NodeConfig identifies one node among the nodes of its hub.
type NodeConfig struct {
	Name string `yaml:"name" usage:"name of this node, such as its host name or pod name; it must be unique within the hub; if empty, the node keeps the name that is stored in its data directory, which is random at first"`
}

// NodeNameRule describes the names that ValidNodeName accepts, for error messages.
const NodeNameRule = "a name of 1 to 64 letters, digits, '-', '_' or '.' that starts with a letter or digit"

var nodeNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$`)

// ValidNodeName reports whether a node can have the name.
func ValidNodeName(name string) bool { return nodeNamePattern.MatchString(name) }

func (c *Config) validateNode() error {
	if name := c.Node.Name; name != "" && !ValidNodeName(name) {
		return c.Bad("node.name", name, NodeNameRule, "")
	}
	return nil
}
