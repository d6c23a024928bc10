package kinds

import "github.com/gemello/gemello/cmd/folder"

func topicKind() folder.Kind { return folder.Kind{} }
