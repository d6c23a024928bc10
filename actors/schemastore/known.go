package schemastore

import "github.com/gemello/gemello/sql/pipeline"

// Knows returns what [Registries.Introduce] would return for a URL, and reports whether that would change nothing.
func (r *Registries) Knows(url string) (address string, known bool) {
	address, user, _ := pipeline.ParseRegistry(url) // an invalid URL has no address
	stored := r.view.Get().find(address)
	if stored == nil || user == nil {
		return address, stored != nil
	}
	c, err := r.open(stored)
	password, _ := user.Password()
	return address, err == nil && c.User == user.Username() && c.Password == password
}
