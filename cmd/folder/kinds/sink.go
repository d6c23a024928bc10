package kinds

import "github.com/gemello/gemello/cmd/folder"

func sinkKind() folder.Kind { return folder.Kind{} }
