//go:build lives

package lives

// deleteType deletes the type of the meters by mistake.
type deleteType struct{}

func (deleteType) pick(d *dice) []action {
	if d.isFaultless() {
		return nil
	}

	actions := append([]action{deleteType{}}, d.sometimes(2, oneOf[action](d, send{}, upload{}))...)
	actions = append(actions, d.sometimes(2, wait{})...)
	return append(append(actions, applyType{}), d.sometimes(2, reread{})...)
}

func (deleteType) do(l *life) {
	if l.model.Type != nil {
		l.changeType(gemello("type", "delete", typeName), nil)
	}
}
