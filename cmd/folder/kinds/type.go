package kinds

import "github.com/gemello/gemello/cmd/folder"

func typeKind() folder.Kind { return folder.Kind{} }
