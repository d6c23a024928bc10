package kinds

import "github.com/gemello/gemello/cmd/folder"

func pipelineKind() folder.Kind { return folder.Kind{} }
