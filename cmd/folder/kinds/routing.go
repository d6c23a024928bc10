package kinds

import "github.com/gemello/gemello/cmd/folder"

func webhookKind() folder.Kind { return folder.Kind{} }

func routeKind() folder.Kind { return folder.Kind{} }

func enrichmentKind() folder.Kind { return folder.Kind{} }

func routingKind() folder.Kind { return folder.Kind{} }
