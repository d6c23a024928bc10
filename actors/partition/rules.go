package partition

import "github.com/gemello/gemello/windows"

// Rules is a version of the rules by which pipelines turn records into rows. The version of a core
// decides how the core reads input and what it stores. The meaning of a query has a version of its
// own, which is in the pipeline's definition.
type Rules = windows.Rules

// The versions of the rules, which [windows.Rules] describes.
const (
	Rules1 = windows.Rules1
	Rules2 = windows.Rules2
	Rules3 = windows.Rules3
	Rules4 = windows.Rules4
	Rules5 = windows.Rules5

	NewestRules = windows.NewestRules
)
