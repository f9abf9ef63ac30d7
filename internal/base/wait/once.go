package wait

// Once runs a function once, like sync.Once. Other callers wait on a channel instead of a mutex, so
// the function can perform I/O on virtual time.
type Once chan struct{}

// NewOnce returns a Once whose function has not run.
func NewOnce() Once {
	o := make(Once, 1)
	o <- struct{}{}
	return o
}

// Do calls f unless Do was called before. It returns after that first call has ended.
func (o Once) Do(f func()) {
	if _, first := <-o; first {
		defer close(o)
		f()
	}
}
