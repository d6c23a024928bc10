package folder

// Folder returns the file's folder, which is complete only after [Load] has returned.
func (f *File) Folder() *Folder { return f.folder }
